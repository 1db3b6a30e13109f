// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

#include <string>
#include <vector>

// Finds and moves the JetStream meta leader. The meta group serves all accounts, so only the system
// account may request a step-down.
namespace actions {

// Returns the server that reports itself as the meta leader in its JSZ response. Returns an empty
// string unless exactly one server does.
std::string meta_leader_of(const std::vector<cluster::ServerResponse>& responses);

// Asks the members for the current meta leader; the poller's JetStream samples may be seconds old.
// Returns an empty string if no member leads, and an error without access to the system account.
base::Result<std::string> fetch_meta_leader(const Context& context);

// If the node is the meta leader, requests step-downs until another cluster member takes over. If
// the system account is unavailable, adds a note and leaves the transfer to lame duck mode. Returns
// ErrorCode::timeout if the node is still the leader after three requests.
//
// The meta leader is upgraded last (playbook/reorder_nodes.h), so a run transfers meta leadership
// only once, to a node that is already upgraded.
base::Result<void> transfer_meta_leadership(const Context& context, const plan::Node& node);

// Triggers elections until one of `nodes` is the meta leader. Does nothing if `nodes` is empty.
base::Result<void> move_meta_leader_to(const Context& context, const std::set<std::string>& nodes);

}  // namespace actions
