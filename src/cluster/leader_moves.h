// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"

#include <map>
#include <string>
#include <vector>

// Chooses the leaders that natsctl moves. Each move loses the requests in flight, and a consumer's new
// leader does not know the pending pull requests. So a leader moves as seldom as possible. Pure.
namespace cluster {

// The next leader by the key of the group. An empty name leaves the choice to the servers.
using LeaderMoves = std::map<std::string, std::string>;

// Returns whether clients would notice a move: the group is a stream, or a consumer with pending pull
// requests or messages. Requires a leader.
bool is_in_use(const RaftGroupView& group);

// Returns the leaders that should leave `node` before its lame duck mode, which moves all others at
// once and to any server. `later`: the nodes that restart after it, in their order.
//
// From 2.11 on, a request can name the next leader. Each group in use then goes to a server that does not
// restart anymore, or else to the one that restarts last.
//
// Older servers move the consumers that are in use. They reject publishes for 250 ms in each step-down
// of a stream. That is gentler than lame duck mode only on a server that leads many groups
// (tests/system/e2e/bench/README.md).
LeaderMoves moves_before_stop(const Snapshot& now,
                              const RaftGroups& groups,
                              const std::string& node,
                              const std::vector<std::string>& later);

// Returns the number of groups that each server with a replica leads.
std::map<std::string, int> count_leaders(const std::vector<const RaftGroupView*>& groups);

// Returns the moves after which no server leads more than 1.2 times the mean of these groups, or the
// mean rounded up. Prefers idle consumers. A server before 2.11 chooses the next leader itself, so
// that further rounds may be needed.
LeaderMoves moves_to_balance(const Snapshot& now, std::vector<const RaftGroupView*> groups);

// Returns whether a step-down request to the node may name the new leader. Servers before 2.11
// choose it themselves.
bool supports_placement(const Snapshot& snapshot, const std::string& node);

}  // namespace cluster
