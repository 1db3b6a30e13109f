// SPDX-License-Identifier: Apache-2.0
#include "playbook/node_order.h"

#include "plan/pod_order.h"

#include <algorithm>

#include <fmt/format.h>

namespace playbook {

namespace {

using plan::NodeView;

// Returns the position of each cluster: in plan order, with the meta leader's cluster last.
std::map<std::string, int> rank_clusters(const plan::Plan& plan, const plan::ClusterView& view) {
  auto clusters = plan.clusters();
  std::stable_partition(clusters.begin(), clusters.end(), [&](const std::string& cluster) {
    const auto members = plan.nodes_of_cluster(cluster);
    return std::none_of(members.begin(), members.end(), [&](const auto* member) {
      const auto at = view.nodes.find(member->name);
      return at != view.nodes.end() && at->second.meta_leader;
    });
  });
  std::map<std::string, int> cluster_ranks;
  for (const auto& cluster : clusters)
    cluster_ranks.emplace(cluster, static_cast<int>(cluster_ranks.size()));
  return cluster_ranks;
}

Skipped skipped_as_unselected(const std::string& node) {
  return {node, node + " is not selected"};
}

// Nodes with a lower rank come first.
int rank_node(const std::string& word, const NodeView& node) {
  if (word == "unhealthy-first") return node.reachable && node.healthy ? 1 : 0;
  if (word == "meta-leader-last") return node.meta_leader ? 1 : 0;
  if (word == "fewest-clients-first") return node.clients;
  return 0;
}

}  // namespace

NodeOrder order_nodes(const plan::Plan& plan,
                      const std::vector<std::string>& order,
                      const plan::ClusterView& view,
                      ReleaseChange release) {
  const bool includes_upgraded = release == ReleaseChange::none;
  NodeOrder result;
  const auto view_of = [&](const std::string& name) {
    const auto at = view.nodes.find(name);
    return at == view.nodes.end() ? NodeView{} : at->second;
  };

  for (const auto& node : plan.nodes) {
    const auto node_view = view_of(node.name);
    const bool is_restarted = includes_upgraded && view.left_over.restarted.contains(node.name);
    if (!plan.is_selected(node.name) && !is_restarted) {
      result.skipped.push_back(skipped_as_unselected(node.name));
    } else if (!includes_upgraded && node_view.reachable &&
               node_view.version == plan.release.version) {
      result.skipped.push_back(
          {node.name, fmt::format("{} already runs {}", node.name, node_view.version)});
    } else if (node_view.config_load == plan::ConfigLoad::none) {
      result.skipped.push_back({node.name, node.name + " has already loaded its config"});
    } else if (is_restarted) {
      result.skipped.push_back({node.name, node.name + " has already been restarted"});
    } else {
      result.nodes.push_back(node.name);
    }
  }
  for (const auto& server : plan.excluded_servers)
    result.skipped.push_back({server, "excluded by the plan"});

  const auto cluster_ranks = rank_clusters(plan, view);
  const auto rank_of = [&](const std::string& word, const std::string& name) {
    return word == "cluster-by-cluster" ? cluster_ranks.at(plan.cluster_of(name))
                                        : rank_node(word, view_of(name));
  };
  // "plan-order" is a total order, so later criteria have no effect.
  const auto words =
      std::vector<std::string>(order.begin(), std::find(order.begin(), order.end(), "plan-order"));
  std::stable_sort(
      result.nodes.begin(), result.nodes.end(), [&](const std::string& a, const std::string& b) {
        for (const auto& word : words) {
          const int first = rank_of(word, a);
          const int second = rank_of(word, b);
          if (first != second) return first < second;
        }
        return false;
      });
  if (!includes_upgraded && words == order) {
    const auto healthy = std::ranges::find_if(
        result.nodes, [&](const auto& name) { return rank_of("unhealthy-first", name) > 0; });
    plan::sort_pods({healthy, result.nodes.end()}, plan, [&](const std::string& name) {
      return view_of(name).version == plan.release.version;
    });
  }
  return result;
}

std::vector<std::string> selection_of(const plan::Plan& plan, const Steps& steps) {
  std::vector<std::string> selected;
  for (const auto& node : plan.nodes) {
    if (std::ranges::count(steps.skipped, skipped_as_unselected(node.name)) == 0)
      selected.push_back(node.name);
  }
  return selected.size() == plan.nodes.size() ? std::vector<std::string>() : selected;
}

}  // namespace playbook
