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

// Decides as the plan says. With `auto`, the temporary node takes clients only if at most one member
// would be left during a restart: in larger clusters it causes more lost messages
// (tests/system/e2e/bench/README.md). It is not used if no server advertises other servers, because
// clients would not discover it. A temporary node that already runs is kept.
TempNodeChoice choose_temp_node(const plan::Plan& plan, const plan::ClusterView& view);

// Returns whether the plan has a temporary node that could give access to every account.
bool can_give_access(const plan::Plan& plan, const plan::ClusterView& view);

// Returns whether the temporary node is used only for natsctl's access. With `auto`, that is so wherever
// the access is of use and the node is not to take clients, which the playbook may rule out. natsctl then
// moves clients and leaders itself. Impossible in operator mode, where users cannot be added to a config.
bool only_gives_access(const plan::Plan& plan,
                       const plan::ClusterView& view,
                       bool may_take_clients);

// Returns whether a temporary node that takes clients is also natsctl's only means to balance them.
bool is_needed_for_balance(const plan::Plan& plan, const plan::ClusterView& view);

// Decides if no member needs an upgrade: the temporary node is only removed, if it runs.
TempNodeChoice choose_temp_node_without_upgrades(const plan::Plan& plan,
                                                 const plan::ClusterView& view);

// Returns whether the plan's temporary node is running.
bool runs_temp_node(const plan::Plan& plan, const plan::ClusterView& view);

}  // namespace playbook
