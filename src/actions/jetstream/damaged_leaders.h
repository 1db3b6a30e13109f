// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "cluster/replica_comparison.h"

#include <optional>

// Keeps leadership away from damaged replicas when the operator upgrades despite a damaged stream.
// If a damaged replica became the leader, consumers would miss messages, and followers catching up
// from that leader would lose the same messages. This also applies to consumer leaders, which read
// from the stream replica on their own server.
namespace actions {

// Returns how the replicas of the group's stream differ, if the operator has chosen to proceed
// despite this damage. Otherwise returns nullopt. Callers need not handle unaccepted damage,
// because that stops the run.
std::optional<cluster::Damage> accepted_damage(const Context& context,
                                               const cluster::Snapshot& now,
                                               const cluster::RaftGroups& groups,
                                               const cluster::RaftGroupView& group);

// Returns ErrorCode::invalid if an election could leave a damaged replica as the group's leader. With
// accepted damage, an election is safe only if the caller repeats it until an intact `goal` leads.
base::Result<void> check_safe_to_elect(const Context& context,
                                       const cluster::RaftGroupView& group,
                                       const std::string& goal);

// Moves leaders from damaged replicas to intact ones, on a best-effort basis. Also moves leaders
// off a node that is about to be drained, since that node might otherwise hand leadership to a
// damaged replica. Does nothing while a server is down or if it is unclear which replica is intact.
// The only error is ErrorCode::canceled.
base::Result<void> avoid_damaged_leaders(Context& context);

}  // namespace actions
