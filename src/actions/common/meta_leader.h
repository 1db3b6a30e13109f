// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

#include <string>
#include <vector>

// The leader of JetStream's meta group. The group serves all accounts, so only the system account
// may request a step-down ($JS.API.META.LEADER.STEPDOWN).
// Source: nats-server server/jetstream_api.go
namespace actions {

// Returns the server that reports itself as the meta leader in its JSZ response; empty if there is
// none or more than one. Pure.
std::string meta_leader_of(const std::vector<cluster::ServerResponse>& responses);

// If the node is the meta leader, requests a step-down repeatedly until another member is the
// leader. Without a user of the system account, or if that account does not respond, reports this
// and leaves the transfer to the node's lame duck mode. ErrorCode::timeout: the node is still the
// leader after the gate timeout of the plan.
//
// The meta leader is upgraded last (playbook/reorder_nodes.h), so a run transfers the meta
// leadership only once, to a node that is already upgraded.
base::Result<void> transfer_meta_leadership(const Context& context, const plan::Node& node);

// Requests elections until one of these servers is the meta leader. Does nothing if there is none.
base::Result<void> move_meta_leader_to(const Context& context, const std::set<std::string>& nodes);

}  // namespace actions
