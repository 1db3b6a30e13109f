// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "actions/common/best_effort.h"
#include "actions/jetstream/replica_reader.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

// Compares stream replicas by listing their sequence numbers. Used when the counters in
// cluster/replica_comparison.h are inconclusive.
//
// Only a leader can list its sequence numbers, so each replica is briefly made the leader. The
// candidate (the replica to keep) is read first and last. A deleted message never reappears. So if
// a message is missing from one replica but present in a replica that is read later, the two really
// differ, even under load.
namespace actions {

// The sequence numbers read from each replica of one stream, in reading order. The candidate (the
// replica to keep) is read both first and last.
struct StreamReadings {
  nats::StreamSettings config;
  std::uint64_t acknowledged = 0;  // all consumers have acked up to this sequence
  ReplicaReading candidate_before;
  std::vector<ReplicaReading> others;  // an omitted replica counts as missing every message
  ReplicaReading candidate_after;
  std::uint64_t delivered = 0;  // highest sequence delivered; work queue and interest streams only
};

// Checks that the candidate replica is safe to keep as the only copy: it must hold every message
// that the other replicas hold, and each of its messages must exist on a majority of replicas.
// Otherwise returns ErrorCode::refused, describing the difference.
base::Result<void> check_candidate(const StreamReadings& readings);

// Returns an error describing the difference unless all replicas have the same sequences.
base::Result<void> check_equal(const StreamReadings& readings);

// The messages that would be lost if the chosen replica were kept and all others were discarded.
struct DroppedMessages {
  std::uint64_t count = 0;
  std::string description = {};  // "n2 has 10 messages (sequence 11 to 20) that n1 is missing"
};

DroppedMessages find_dropped(const StreamReadings& readings);  // compares the readings; no I/O

// Reads the sequence numbers stored in each replica of the stream by making each one the leader in
// turn, ending with the replica on node `candidate`. Skips the nodes in `omit`, which must not
// become the leader.
base::Result<StreamReadings> read_replicas(Context& context,
                                           const cluster::RaftGroupView& stream,
                                           const std::string& candidate,
                                           const std::set<std::string>& omit = {});

// Returns the streams whose replicas still differ when `timeout` expires, even if
// the operator has accepted the difference. Call this before scaling up from, or down to, a single
// replica. `survivors` maps each stream to the node that hosts that single replica.
//
// If message counts cannot prove that the replica is complete, compares individual sequence
// numbers. Adds a note if the sequence numbers cannot be read. The only error is
// ErrorCode::canceled.
base::Result<Failures> find_differing_streams(Context& context,
                                              const std::map<std::string, std::string>& survivors,
                                              base::nanoseconds timeout);

}  // namespace actions
