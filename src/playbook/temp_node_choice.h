// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/cluster_view.h"
#include "plan/plan.h"
#include "playbook/drain_policy.h"
#include "playbook/playbook.h"

#include <string>

namespace playbook {

// Whether to use the temporary node, with the reason as a sentence for the operator.
struct TempNodeChoice {
  bool use = false;
  std::string reason;
};

// Decides whether the temporary node should serve clients, based on `temp_node.use`. With `auto`,
// the node serves clients only if a restart would otherwise leave at most one server running; in
// larger clusters, the extra node increases message loss (tests/bench/README.md). So does a node
// before 2.14.6 next to two members, whose clients miss messages of a restarted one. It is not used
// if the servers do not advertise their peers, because clients would not discover it. A temporary
// node that is already running is kept.
TempNodeChoice choose_temp_node(const plan::Plan& plan, const plan::ClusterView& view);

// Returns whether natsctl can access every account in the cluster by defining its own users in
// the temporary node's config.
bool can_give_access(const plan::Plan& plan, const plan::ClusterView& view);

// Returns whether the temporary node is started only to define users for natsctl, which needs
// access to the cluster's accounts to move clients and JetStream leaders. With `temp_node.use:
// auto`, this is the case if natsctl needs that access and the node will not serve clients. This
// technique does not work in operator mode, where users cannot be added to a config file.
bool only_gives_access(const plan::Plan& plan,
                       const plan::ClusterView& view,
                       bool may_take_clients);

// Returns whether natsctl must access the system account through the temporary node in order to
// rebalance clients. Applies to a temporary node that also serves clients.
bool is_needed_for_balance(const plan::Plan& plan, const plan::ClusterView& view);

// Decides what to do with the temporary node when no server needs an upgrade. Sets `use` only if a
// temporary node is still running and therefore needs to be removed.
TempNodeChoice choose_temp_node_without_upgrades(const plan::Plan& plan,
                                                 const plan::ClusterView& view);

// Returns whether the plan's temporary node is running.
bool runs_temp_node(const plan::Plan& plan, const plan::ClusterView& view);

}  // namespace playbook
