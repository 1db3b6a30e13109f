// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/cluster_view.h"
#include "plan/plan.h"
#include "playbook/forecast.h"
#include "playbook/playbook.h"

#include <string>

namespace playbook {

// Whether to use the temporary node, with the reason as a sentence for the operator.
struct TempNodeChoice {
  bool use = false;
  std::string reason;
};

// Decides whether the temporary node serves clients, based on `temp_node.use`. With `auto`, it does
// so only if at most one server would otherwise be up during a restart; in larger clusters it
// increases message loss (docs/benchmarks.md). It is not used if the servers do not
// advertise their peers, because clients would not discover it. A temporary node that is already
// running is kept.
TempNodeChoice choose_temp_node(const plan::Plan& plan, const plan::ClusterView& view);

// Returns whether the plan has a temporary node that could give access to every account.
bool can_give_access(const plan::Plan& plan, const plan::ClusterView& view);

// Returns whether the temporary node is used solely to give natsctl account access, which lets
// natsctl move clients and leaders itself. With `auto`, this is the case when the access is useful
// and the node is not going to serve clients. Not possible in operator mode, where users cannot be
// added to a config file.
bool only_gives_access(const plan::Plan& plan,
                       const plan::ClusterView& view,
                       bool may_take_clients);

// Returns whether natsctl depends on a client-serving temporary node for the access it needs to
// rebalance clients.
bool is_needed_for_balance(const plan::Plan& plan, const plan::ClusterView& view);

// Like choose_temp_node(), for when no server needs an upgrade. The only remaining work is to
// remove the temporary node if it is still running.
TempNodeChoice choose_temp_node_without_upgrades(const plan::Plan& plan,
                                                 const plan::ClusterView& view);

// Returns whether the plan's temporary node is running.
bool runs_temp_node(const plan::Plan& plan, const plan::ClusterView& view);

}  // namespace playbook
