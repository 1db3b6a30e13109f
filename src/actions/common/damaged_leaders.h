// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "cluster/judge.h"

#include <optional>

// If the operator upgrades a cluster with a damaged stream, its damaged replica should not lead. Readers
// would miss messages, and a replica that catches up from it would lose them, too. The same holds for
// consumers, whose leader reads from the replica on its own server.
namespace actions {

// Returns the damage of the group's stream if the operator has accepted it. Other damage stops a run.
std::optional<cluster::Damage> accepted_damage(const Context& context,
                                               const cluster::Snapshot& now,
                                               const cluster::RaftGroups& groups,
                                               const cluster::RaftGroupView& group);

// Moves leaders from damaged replicas to good ones, as help. Before a drain, it also moves them from the
// step's node, which might otherwise hand over to a damaged one. It does nothing while a member is
// down, and where it is unknown which replica is good. The only error is ErrorCode::canceled.
base::Result<void> avoid_damaged_leaders(Context& context);

}  // namespace actions
