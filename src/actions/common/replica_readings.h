// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "actions/common/help.h"
#include "cluster/raft_groups.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

// Reads which sequences the replicas of a stream have, where the counters of cluster/judge.h do not suffice.
//
// Only a leader lists its sequences, so each replica leads for a moment. The candidate, whose replica is to
// remain, is read first and last. Messages are only removed in between, so that one which a later reading
// has and an earlier one lacks is a real difference, also under load.
namespace actions {

// The sequences of one replica at one time.
struct ReplicaReading {
  std::string node;
  std::uint64_t first = 1;
  std::uint64_t last = 0;
  std::vector<std::uint64_t> deleted = {};  // between these, ascending
  base::WallTime first_time{};              // of its first message
  // Of its message at one sequence, which is the same for all replicas; the epoch if it has none there.
  base::WallTime anchor_time{};
  base::WallTime clock{};  // of its server, a moment later
};

// The readings of one stream, in their order.
struct StreamReadings {
  nats::StreamSettings config;
  std::uint64_t acknowledged = 0;  // by all consumers, up to this sequence
  ReplicaReading candidate_before;
  std::vector<ReplicaReading> others;  // a replica may be left out, and then counts as lacking all
  ReplicaReading candidate_after;
  std::uint64_t delivered = 0;  // to any consumer of a work queue or interest stream, likewise
};

// Returns ErrorCode::refused with the difference unless the candidate is good. Pure.
base::Result<void> check_candidate(const StreamReadings& readings);

// Returns an error with the difference unless all replicas have the same sequences. Pure.
base::Result<void> check_equal(const StreamReadings& readings);

// The messages that are lost if only the candidate remains.
struct DroppedMessages {
  std::uint64_t count = 0;
  std::string description = {};  // "n2 has 10 messages (sequence 11 to 20) that n1 lacks"
};

DroppedMessages find_dropped(const StreamReadings& readings);  // Pure.

// The candidate leads afterwards. `omit` has replicas that must not lead.
base::Result<StreamReadings> read_replicas(Context& context,
                                           const cluster::RaftGroupView& stream,
                                           const std::string& candidate,
                                           const std::set<std::string>& omit = {});

// Call it before the other replicas of streams are copied from one, or dropped for it. `survivors` has its
// node for each stream. Returns the streams whose replicas differ for `patience`, also if that is accepted.
// Reads those of which the judge cannot tell whether the survivor has all messages. If natsctl cannot read
// them either, it adds a note. The only error is ErrorCode::canceled.
base::Result<Failures> find_differing_streams(Context& context,
                                              const std::map<std::string, std::string>& survivors,
                                              base::nanoseconds patience);

}  // namespace actions
