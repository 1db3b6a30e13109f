// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "cluster/replica_comparison.h"

#include <optional>

// Keeps leadership away from damaged replicas when the operator upgrades despite a damaged stream.
// With a damaged leader, consumers would miss messages, and replicas that catch up from it would
// lose them too. This also applies to consumer leaders, which read from the stream replica on their
// own server.
namespace actions {

// Returns the replica damage found in the group's stream if the operator has chosen to proceed
// despite it, and nullopt otherwise. Any other damage stops the run, so callers need not handle it.
std::optional<cluster::Damage> accepted_damage(const Context& context,
                                               const cluster::Snapshot& now,
                                               const cluster::RaftGroups& groups,
                                               const cluster::RaftGroupView& group);

// Moves leaders from damaged replicas to intact ones, on a best-effort basis. Before a drain, it
// also moves leaders off the step's node, which might otherwise hand over to a damaged replica.
// Does nothing while a server is down or if it is unclear which replica is intact. The only error
// is ErrorCode::canceled.
base::Result<void> avoid_damaged_leaders(Context& context);

}  // namespace actions
