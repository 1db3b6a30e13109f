// SPDX-License-Identifier: Apache-2.0
#include "playbook/temp_node_choice.h"

#include "plan/temp_node.h"
#include "rules/behavior.h"

#include <algorithm>

#include <fmt/format.h>

namespace playbook {

namespace {

// With fewer members, a single server has all clients while another one is down.
constexpr std::size_t kMinNodesWithoutTempNode = 3;

bool has_no_advertising(const plan::ClusterView& view) {
  int members = 0;
  for (const auto& [node, node_view] : view.nodes) {
    if (!node_view.reachable) continue;
    if (node_view.advertises) return false;
    ++members;
  }
  return members > 1;
}

TempNodeChoice choose_by_cluster_size(const plan::Plan& plan, const plan::ClusterView& view) {
  const auto& name = plan.temp_node->node.name;
  const auto members = plan.nodes_of_cluster(plan.cluster_of(name));
  if (members.size() == 1) {
    return {true,
            fmt::format("{} is used: it will be the only server while {} is down",
                        name,
                        members.front()->name)};
  }
  // A restarted member dials its peer at once, but not the temporary node (config::routes_to).
  const bool connects_late =
      rules::Behavior("redials-discovered-route").is_missing_in(plan.release.version);
  if (members.size() < kMinNodesWithoutTempNode && !(connects_late && view.total_clients() > 0))
    return {true, name + " is used: otherwise a restart would leave only one server running"};
  return {false,
          name + " is not used: moving clients to the existing servers loses fewer messages"};
}

}  // namespace

bool runs_temp_node(const plan::Plan& plan, const plan::ClusterView& view) {
  if (!plan.temp_node) return false;
  const auto at = view.nodes.find(plan.temp_node->node.name);
  return at != view.nodes.end() && at->second.reachable;
}

bool can_give_access(const plan::Plan& plan, const plan::ClusterView& view) {
  if (!plan.temp_node) return false;
  if (runs_temp_node(plan, view)) return view.nodes.at(plan.temp_node->node.name).access_only;
  return plan.temp_node->use != plan::TempNode::Use::never &&
         std::none_of(view.nodes.begin(), view.nodes.end(), [](const auto& node) {
           return node.second.operator_mode;
         });
}

bool only_gives_access(const plan::Plan& plan,
                       const plan::ClusterView& view,
                       bool may_take_clients) {
  if (!can_give_access(plan, view)) return false;
  if (runs_temp_node(plan, view) || plan::is_watched_through_temp_node(plan)) return true;
  const auto& temp = *plan.temp_node;
  // The last server of a JetStream cluster needs the access to remove its lost peers.
  const auto& first = plan.nodes.front();
  const bool is_last_peer = !may_take_clients && plan.nodes.size() == 1 && first.route &&
                            view.nodes.contains(first.name) && view.nodes.at(first.name).jetstream;
  if (temp.use != plan::TempNode::Use::automatic ||
      (plan.nodes_of_cluster(plan.cluster_of(temp.node.name)).size() == 1 && !is_last_peer))
    return false;

  // If the node cannot both take clients and provide system account access, prefer access, which
  // enables gradual drains and rebalancing.
  if (may_take_clients && choose_temp_node(plan, view).use &&
      (view.can_share_temp_node || plan.system_auth))
    return false;
  return std::any_of(view.nodes.begin(), view.nodes.end(), [&](const auto& node) {
    // A system account user can move clients, but cannot access other accounts' streams.
    return node.second.jetstream || (node.second.clients > 0 && !plan.system_auth);
  });
}

bool is_needed_for_balance(const plan::Plan& plan, const plan::ClusterView& view) {
  return plan::is_watched_through_temp_node(plan) ||
         (view.can_share_temp_node && !plan.system_auth && plan.policy.rebalance &&
          can_disconnect_clients(plan.release.version));
}

TempNodeChoice choose_temp_node(const plan::Plan& plan, const plan::ClusterView& view) {
  using Use = plan::TempNode::Use;
  const auto& name = plan.temp_node->node.name;
  if (runs_temp_node(plan, view)) return {true, name + " is used: it is already running"};
  // Its clients would not receive messages published on servers to which it has no route.
  if (plan.has_unmonitored_servers()) {
    return {false, name + " is not used: its routes to excluded servers cannot be verified"};
  }

  if (plan.temp_node->use == Use::always)
    return {true, name + " is used: temp_node.use is set to always"};
  if (plan.temp_node->use == Use::never)
    return {false, name + " is not used: temp_node.use is set to never"};
  if (has_no_advertising(view)) {
    return {false,
            name +
                " is not used: the servers do not advertise their peers (cluster.no_advertise), so "
                "clients would not discover it"};
  }
  return choose_by_cluster_size(plan, view);
}

TempNodeChoice choose_temp_node_without_upgrades(const plan::Plan& plan,
                                                 const plan::ClusterView& view) {
  const auto& name = plan.temp_node->node.name;
  if (runs_temp_node(plan, view))
    return {true, name + " is still running and will be removed: all nodes are upgraded"};
  return {false, name + " is not used: all nodes are upgraded"};
}

}  // namespace playbook
