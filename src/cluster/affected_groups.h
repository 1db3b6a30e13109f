// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"

#include <set>
#include <string>
#include <vector>

// Finds the Raft groups affected when servers are removed or go down together. No I/O.
namespace cluster {

// Returns whether the server hosts a replica of the group or is listed as a peer by another
// replica.
bool is_peer_of(const RaftGroupView& group, const std::string& server);

// Returns every stream for which the server is a member of the stream's Raft group or of a
// consumer's Raft group.
std::vector<const RaftGroupView*> streams_on(const RaftGroups& groups, const std::string& server);

// Returns the names of the groups that can tolerate a single server failure but would lose quorum
// if all of `servers` went down, e.g. "the meta group" or "stream APP/ORDERS".
std::vector<std::string> groups_without_quorum(const Snapshot& now,
                                               const std::set<std::string>& servers);

}  // namespace cluster
