// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"

#include <algorithm>

namespace cluster {

// Returns whether no replica leads the group, and none follows a server from which natsctl has no
// sample. Followers name a crashed leader until their election timeout, even once it is back, so
// this holds seconds before is_leaderless() does.
inline bool has_lost_leader(const RaftGroupView& group) {
  return group.leader() == nullptr &&
         std::ranges::all_of(group.replicas, [&](const GroupReplica& replica) {
           const auto& leader = replica.reported_leader();
           return leader.empty() || group.replica_on(leader) != nullptr;
         });
}

}  // namespace cluster
