// SPDX-License-Identifier: Apache-2.0
#include "playbook/temp_node_choice.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

namespace playbook {

namespace {

// Required reduction of the max clients on one server, at the end and at the peak. With a temporary
// node every fifth client moves once more, and a plain client misses messages while it reconnects, so a lower
// peak alone must be a greater improvement.
constexpr double kMaxFinalRatio = 0.9;
constexpr double kMaxPeakRatio = 0.75;

// With fewer members, a single server has all clients while another one is down.
constexpr std::size_t kMinNodesWithoutTempNode = 3;

long rounded(double clients) {
  return std::lround(clients);
}

double total(const Load& load) {
  double sum = 0;
  for (const auto& [name, count] : load)
    sum += count;
  return sum;
}

bool has_no_advertising(const plan::ClusterView& view) {
  int members = 0;
  for (const auto& [node, node_view] : view.nodes) {
    if (!node_view.reachable) continue;
    if (node_view.advertises) return false;
    ++members;
  }
  return members > 1;
}

TempNodeChoice choose_by_forecast(const plan::Plan& plan,
                                  const Forecast& with,
                                  const Forecast& without) {
  const auto& name = plan.temp_node->node.name;
  const auto all = rounded(total(without.before));
  const auto members = plan.nodes_of_cluster(plan.cluster_of(name));
  if (members.size() == 1) {
    return {true,
            fmt::format(
                "{} is used: it is the only server while {} is down", name, members.front()->name)};
  }
  if (with.max_clients_after() < kMaxFinalRatio * without.max_clients_after()) {
    return {
        true,
        fmt::format(
            "{} is used: at the end, the busiest server has about {} of {} clients; without {}, {}",
            name,
            rounded(with.max_clients_after()),
            all,
            name,
            rounded(without.max_clients_after()))};
  }
  if (with.peak_clients < kMaxPeakRatio * without.peak_clients) {
    return {true,
            fmt::format(
                "{} is used: the busiest server has at most about {} of {} clients; without {}, {}",
                name,
                rounded(with.peak_clients),
                all,
                name,
                rounded(without.peak_clients))};
  }
  if (members.size() == 2) {
    return {true,
            fmt::format("{} is used: without it only one server is left while the other is down",
                        name)};
  }
  if (all == 0) return {false, name + " is not used: there are no clients"};
  return {false,
          fmt::format("{} is not used: at the end, the busiest server would have about {} of {} "
                      "clients; without it, {}",
                      name,
                      rounded(with.max_clients_after()),
                      all,
                      rounded(without.max_clients_after()))};
}

}  // namespace

bool runs_temp_node(const plan::Plan& plan, const plan::ClusterView& view) {
  if (!plan.temp_node) return false;
  const auto at = view.nodes.find(plan.temp_node->node.name);
  return at != view.nodes.end() && at->second.reachable;
}

bool only_gives_access(const plan::Plan& plan, const plan::ClusterView& view) {
  if (!plan.temp_node || plan.system_auth) return false;
  const auto& temp = *plan.temp_node;
  if (runs_temp_node(plan, view)) return view.nodes.at(temp.node.name).access_only;
  const auto members = plan.nodes_of_cluster(plan.cluster_of(temp.node.name));
  if (temp.use != plan::TempNode::Use::automatic || members.size() < kMinNodesWithoutTempNode)
    return false;
  const auto any = [&](const auto& predicate) {
    return std::any_of(view.nodes.begin(), view.nodes.end(), [&](const auto& node) {
      return predicate(node.second);
    });
  };
  return !any([](const plan::NodeView& node) { return node.operator_mode; }) &&
         any([](const plan::NodeView& node) { return node.clients > 0 || node.jetstream; });
}

TempNodeChoice choose_temp_node(const plan::Plan& plan,
                                const plan::ClusterView& view,
                                const Forecast& with,
                                const Forecast& without) {
  using Use = plan::TempNode::Use;
  const auto& name = plan.temp_node->node.name;
  if (runs_temp_node(plan, view)) return {true, name + " is used: it is already running"};
  // Its clients would not receive messages published on servers to which it has no route.
  if (plan.has_unwatched_servers()) {
    return {false, name + " is not used: its routes to excluded servers cannot be verified"};
  }
  if (plan.temp_node->use == Use::always) return {true, name + " is used: the plan says always"};
  if (plan.temp_node->use == Use::never) return {false, name + " is not used: the plan says never"};
  if (has_no_advertising(view)) {
    return {false,
            name +
                " is not used: the servers do not advertise others (cluster.no_advertise), so "
                "clients would not discover it"};
  }
  return choose_by_forecast(plan, with, without);
}

TempNodeChoice choose_temp_node_without_upgrades(const plan::Plan& plan,
                                                 const plan::ClusterView& view) {
  const auto& name = plan.temp_node->node.name;
  if (runs_temp_node(plan, view))
    return {true, name + " is still running and will be removed: all nodes are upgraded"};
  return {false, name + " is not used: all nodes are upgraded"};
}

}  // namespace playbook
