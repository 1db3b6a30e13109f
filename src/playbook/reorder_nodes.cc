// SPDX-License-Identifier: Apache-2.0
#include "playbook/reorder_nodes.h"

#include "playbook/playbook.h"

#include <algorithm>
#include <map>

namespace playbook {

namespace {

// The steps of one member: `count` steps starting at `begin`.
struct NodeSteps {
  std::string node;
  std::size_t begin = 0;
  std::size_t count = 0;
};

// Returns the contiguous step ranges of each node, in list order.
std::vector<NodeSteps> group_by_node(const std::vector<Step>& list) {
  std::vector<NodeSteps> groups;
  for (std::size_t i = 0; i < list.size(); ++i) {
    if (groups.empty() || groups.back().node != list[i].node)
      groups.push_back({list[i].node, i, 0});
    ++groups.back().count;
  }
  return groups;
}

// The minimum difference in client count that justifies changing the order shown to the operator.
constexpr int kMinClientDifference = 10;

bool is_ordered_by(const Steps& steps, const std::string& word) {
  const auto end = std::find(steps.order.begin(), steps.order.end(), "plan-order");
  return std::find(steps.order.begin(), end, word) != end;
}

// Moves the node with the fewest clients to the front, among those that tie with the first node on
// all other ordering criteria. Returns whether the order changed.
bool put_fewest_clients_first(std::vector<std::string>& nodes, const plan::ClusterView& view) {
  const auto& first = view.nodes.at(nodes.front());
  const auto clients_of = [&](const std::string& name) {
    const auto& node = view.nodes.at(name);
    const bool is_comparable =
        first.healthy && node.healthy && !node.meta_leader && node.cluster == first.cluster;
    return is_comparable ? node.clients : first.clients;
  };
  const auto fewest =
      std::min_element(nodes.begin(), nodes.end(), [&](const auto& one, const auto& other) {
        return clients_of(one) < clients_of(other);
      });
  if (first.clients - clients_of(*fewest) < kMinClientDifference) return false;
  std::rotate(nodes.begin(), fewest, fewest + 1);
  return true;
}

}  // namespace

std::optional<NewOrder> reorder_remaining(const Steps& steps,
                                          const std::set<std::string>& started,
                                          const plan::ClusterView& view) {
  std::vector<std::string> remaining;
  for (const auto& node_steps : group_by_node(steps.list)) {
    if (!steps.recovery.contains(node_steps.node) || started.contains(node_steps.node)) continue;
    if (std::ranges::contains(remaining, node_steps.node)) return std::nullopt;
    remaining.push_back(node_steps.node);
  }
  if (remaining.empty()) return std::nullopt;
  if (view.nodes.at(remaining.front()).has_template &&
      release_change_of(steps) != ReleaseChange::none)
    return std::nullopt;  // see plan/pod_order.h

  auto nodes = remaining;
  if (is_ordered_by(steps, "meta-leader-last")) {
    const bool stays_in_cluster = is_ordered_by(steps, "cluster-by-cluster");
    for (const auto& node : remaining) {
      if (!view.nodes.at(node).meta_leader) continue;
      const auto at = std::ranges::find(nodes, node);
      const auto end = std::find_if(at, nodes.end(), [&](const std::string& later) {
        return stays_in_cluster && view.nodes.at(later).cluster != view.nodes.at(node).cluster;
      });
      // With several domains, the meta leaders would otherwise swap places forever.
      if (std::all_of(at, end, [&](const auto& one) { return view.nodes.at(one).meta_leader; }))
        continue;
      std::rotate(at, at + 1, end);
      return NewOrder{nodes, node + " is now the JetStream meta leader and is upgraded last"};
    }
  }

  if (is_ordered_by(steps, "fewest-clients-first") && put_fewest_clients_first(nodes, view))
    return NewOrder{nodes, nodes.front() + " now has the fewest clients and is upgraded next"};
  return std::nullopt;
}

std::vector<Step> apply_node_order(const std::vector<Step>& list,
                                   const std::vector<std::string>& order) {
  const auto all = group_by_node(list);
  std::map<std::string, NodeSteps> by_node;
  for (const auto& node_steps : all)
    by_node[node_steps.node] = node_steps;
  std::vector<Step> result;
  auto next = order.begin();
  for (const auto& group : all) {
    const bool is_reordered = std::ranges::contains(order, group.node);
    const auto& node_steps = is_reordered && next != order.end() ? by_node[*next++] : group;
    const auto begin = list.begin() + static_cast<std::ptrdiff_t>(node_steps.begin);
    result.insert(result.end(), begin, begin + static_cast<std::ptrdiff_t>(node_steps.count));
  }
  return result;
}

}  // namespace playbook
