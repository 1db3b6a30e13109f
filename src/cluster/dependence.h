// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"

#include <set>
#include <string>
#include <vector>

// What depends on servers that leave, or that go down together. Pure.
namespace cluster {

// Returns whether the server has a replica of the group, or another replica names it as a peer.
bool is_peer_of(const RaftGroupView& group, const std::string& server);

// Returns the streams of which it is a peer, for themselves or for a consumer.
std::vector<const RaftGroupView*> streams_on(const RaftGroups& groups, const std::string& server);

// Returns the names of the groups that survive the loss of any one server, and would have no quorum without
// these: "the meta group", "stream APP > ORDERS".
std::vector<std::string> groups_without_quorum(const Snapshot& now,
                                               const std::set<std::string>& servers);

}  // namespace cluster
