// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"

#include <map>
#include <string>
#include <vector>

// Chooses which Raft leaders to move. Each move drops in-flight requests, and a new consumer leader
// does not inherit pending pull requests, so leaders are moved as rarely as possible. No I/O.
namespace cluster {

// Maps each Raft group's key to the name of the server that should become its leader. An empty name
// leaves the choice to the election.
using LeaderMoves = std::map<std::string, std::string>;

// Returns whether clients would notice a leader change. This is true for every stream, and for a
// consumer with pending pull requests or messages. The group must have a leader.
bool is_in_use(const RaftGroupView& group);

// Returns the Raft leaders to move off `node` before it enters lame duck mode. Lame duck mode moves
// all remaining leaders at once, to arbitrary servers. `later` lists the nodes that restart
// afterwards, in order.
//
// Since 2.11, a step-down request can specify the next leader. Every leader then moves to a server
// that will not restart again or, failing that, to the server that restarts last. This includes idle
// consumers: hundreds of simultaneous elections in lame duck mode would stall the active streams.
//
// On older servers, the leaders of active consumers are moved. Stream leaders are worth moving only
// if the server leads many groups, because a stream on these versions rejects publishes for 250 ms
// after a step-down (docs/benchmarks.md).
LeaderMoves moves_before_stop(const Snapshot& now,
                              const RaftGroups& groups,
                              const std::string& node,
                              const std::vector<std::string>& later);

// Returns how many groups each server leads, for every server that hosts a replica.
std::map<std::string, int> count_leaders(const std::vector<const RaftGroupView*>& groups);

// Returns the moves that balance the leaders of `groups`, so that no server leads more than 1.2
// times the mean (or the mean rounded up). Prefers to move idle consumers. Servers before 2.11
// choose the next leader themselves, so several rounds may be needed.
LeaderMoves moves_to_balance(const Snapshot& now, std::vector<const RaftGroupView*> groups);

// Returns whether a step-down request to the node can specify the new leader, which requires 2.11
// or later.
bool supports_placement(const Snapshot& snapshot, const std::string& node);

}  // namespace cluster
