// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "actions/common/best_effort.h"
#include "cluster/replication.h"

#include <vector>

// Which streams and consumers an add-replicas or restore-replicas step covers. A step of the whole
// cluster covers all, and a step in a server's turn only what that server's restart needs. No I/O.
namespace actions {

// Keeps the candidates that have a replica on the step's server, and the consumers of those streams.
std::vector<cluster::ReplicationCandidate> candidates_of_step(
    const Context& context, std::vector<cluster::ReplicationCandidate> candidates);

// Returns the groups in Context::scaled that the step has to scale up or verify. An interrupted step
// may have scaled them without verifying the new replicas.
GroupKeys recorded_groups_of_step(const Context& context, const cluster::Snapshot& now);

// Returns whether the step belongs to a server, and a later step restores whatever it leaves.
bool is_partial_restore(const Context& context);

// Returns the groups in Context::scaled that no other server's restart needs. A stream that had two
// replicas is not among them, because the servers choose which follower remains.
GroupKeys groups_to_restore(const Context& context);

}  // namespace actions
