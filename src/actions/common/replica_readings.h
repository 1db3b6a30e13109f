// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "actions/common/best_effort.h"
#include "cluster/raft_groups.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

// Compares stream replicas sequence by sequence, for cases that the counters in
// cluster/replica_comparison.h cannot decide.
//
// Only a leader can list its sequences, so each replica is briefly made the leader. The candidate
// (the replica to keep) is read first and last. A removed sequence never reappears, so one that is
// missing from an earlier reading but present in a later one is a real difference, even under load.
namespace actions {

// The sequences stored in one replica at one point in time.
struct ReplicaReading {
  std::string node;
  std::uint64_t first = 1;
  std::uint64_t last = 0;
  std::vector<std::uint64_t> deleted = {};  // gaps between `first` and `last`, ascending
  base::WallTime first_time{};              // timestamp of the first message
  // Timestamp of the message at a reference sequence shared by all readings, or the epoch if the
  // replica has no such message.
  base::WallTime anchor_time{};
  base::WallTime clock{};  // the server's time just after the reading
};

// The readings of all replicas of one stream, in the order they were taken.
struct StreamReadings {
  nats::StreamSettings config;
  std::uint64_t acknowledged = 0;  // all consumers have acked up to this sequence
  ReplicaReading candidate_before;
  std::vector<ReplicaReading> others;  // an omitted replica counts as missing every message
  ReplicaReading candidate_after;
  std::uint64_t delivered = 0;  // highest sequence delivered; work queue and interest streams only
};

// Checks that the candidate has every message of the other replicas, and that a majority has each
// of its messages. Otherwise returns ErrorCode::refused, describing the difference.
base::Result<void> check_candidate(const StreamReadings& readings);

// Returns an error describing the difference unless all replicas have the same sequences.
base::Result<void> check_equal(const StreamReadings& readings);

// The messages that would be lost if only the candidate replica were kept.
struct DroppedMessages {
  std::uint64_t count = 0;
  std::string description = {};  // "n2 has 10 messages (sequence 11 to 20) that n1 is missing"
};

DroppedMessages find_dropped(const StreamReadings& readings);  // No I/O.

// Reads the stream's replicas, and leaves `candidate` as the leader. Skips the replicas in `omit`,
// which must not become the leader.
base::Result<StreamReadings> read_replicas(Context& context,
                                           const cluster::RaftGroupView& stream,
                                           const std::string& candidate,
                                           const std::set<std::string>& omit = {});

// Returns the streams whose replicas still differ after `patience`, even if that risk is accepted.
// Call it before scaling up from, or down to, a single replica. `survivors` maps each stream to
// that replica's node. If the counters cannot prove that the survivor has all messages, reads the
// sequences, and adds a note if that fails too. The only error is ErrorCode::canceled.
base::Result<Failures> find_differing_streams(Context& context,
                                              const std::map<std::string, std::string>& survivors,
                                              base::nanoseconds patience);

}  // namespace actions
