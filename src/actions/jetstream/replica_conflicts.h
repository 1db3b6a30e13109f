// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "actions/common/best_effort.h"
#include "actions/jetstream/replica_reader.h"

#include <string>

// After a crash, the replicas of a stream can hold different messages under the same sequences,
// although all their counters match (starts-with-old-replica-count). Scaling down would then delete
// acked messages, so natsctl first compares the messages that were written since the scale-up.
namespace actions {

extern const findings::Kind kConflictingReplicas;

// Describes the messages of `other` that would be lost if only `kept` remained; empty if there are
// none. `kept` must have been read first, so that a deletion cannot explain a missing message. No I/O.
std::string describe_conflict(const nats::StreamSettings& stream,
                              const ReplicaContent& kept,
                              const ReplicaContent& other);

// If a server may have restarted unexpectedly, compares the replicas of the scaled-up streams in
// `keys`, which moves their leaders. Returns the streams whose replicas differ or cannot be read, and
// records kConflictingReplicas for them. Skips streams for which that risk is accepted.
//
// The streams in `damaged` are already known to differ. They are reported without being read, because
// a damaged replica must not become the leader.
base::Result<Failures> find_conflicting_streams(Context& context,
                                                const GroupKeys& keys,
                                                const Failures& damaged = {});

}  // namespace actions
