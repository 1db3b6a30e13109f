// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "cluster/snapshot_summary.h"
#include "gates/evaluation.h"

#include <fmt/core.h>

// Checks that gateways and leaf node connections are as before; /healthz covers neither. A server
// has one outbound gateway connection to any server of each other cluster, and remains healthy
// without it, so each server must have one for each cluster. A leaf node may reconnect to another
// server of the cluster, so its connections are counted over all servers. Source: /gatewayz and
// /leafz of 2.9.10, 2.10.27 and 2.15.1.
namespace gates {

namespace {

std::string gateways_to(const std::set<std::string>& clusters) {
  return "gateways to " + join_names({clusters.begin(), clusters.end()});
}

// Returns the gateways of the baseline and the other clusters of the plan that have gateways.
std::set<std::string> expected_gateways(const GateContext& context,
                                        const plan::Node& node,
                                        const cluster::Sample* sample) {
  const auto before = context.before.find(node.name);
  auto expected =
      before == context.before.end() ? std::set<std::string>() : before->second.gateways;
  if (sample && !cluster::has_gateways(*sample)) return expected;
  const auto& own = context.plan.cluster_of(node.name);
  for (const auto& other : context.plan.nodes) {
    const auto& cluster = context.plan.cluster_of(other.name);
    const auto* other_sample = context.now.find(other.name);
    if (cluster != own && other_sample && cluster::has_gateways(*other_sample))
      expected.insert(cluster);
  }
  return expected;
}

}  // namespace

void check_gateways(ConditionResults& results, const GateContext& context, const plan::Node& node) {
  const auto now = fresh_sample(context, node.name);
  const auto expected = expected_gateways(context, node, now.sample);
  if (expected.empty()) return;
  if (!now || !now.sample->gatewayz) {
    results.unknown(
        node.name, now ? "no /gatewayz: " + now.sample->error : now.missing, gateways_to(expected));
    return;
  }
  std::set<std::string> connected;
  for (const auto& [cluster, server] : now.sample->gatewayz->outbound)
    connected.insert(cluster);
  const bool all =
      std::includes(connected.begin(), connected.end(), expected.begin(), expected.end());
  results.add(node.name, all, gateways_to(connected), gateways_to(expected));
}

namespace {

std::vector<ConditionResult> gateways_connected(const GateContext& context) {
  ConditionResults results("gateways-connected");
  for (const auto* node : expected_nodes(context)) {
    if (const auto now = fresh_sample(context, node->name); now) {
      check_gateways(results, context, *node);
    } else if (!is_ignored_node(context, node->name)) {
      results.unknown(node->name, now.missing, "its previous gateways");
    }
  }
  if (results.size() == 0) results.met("", "no gateways");
  return results.take();
}

// Returns the max number of leaf node connections in the baselines, by account.
std::map<std::string, int> expected_leafnodes(const GateContext& context) {
  std::map<std::string, int> expected;
  for (const auto& [node, before] : context.before) {
    if (!context.step.node.empty() && node != context.step.node) continue;
    for (const auto& [account, count] : before.leafs)
      expected[account] = std::max(expected[account], count);
  }
  return expected;
}

std::vector<ConditionResult> leafnodes_connected(const GateContext& context) {
  ConditionResults results("leafnodes-connected");
  const auto nodes = responsive_nodes(context);
  const bool is_complete =
      nodes.size() == expected_nodes(context).size() && !context.plan.has_unmonitored_servers();
  for (const auto* node : nodes) {
    const auto now = fresh_sample(context, node->name);
    if (now && (now.sample->leafz || !cluster::has_leafs(*now.sample))) continue;
    results.unknown(node->name,
                    now ? "no /leafz: " + now.sample->error : now.missing,
                    "its leaf node connections");
  }
  auto connections = cluster::leaf_connections_by_account(context.now);
  const auto expected = expected_leafnodes(context);
  if (expected.empty() && results.size() == 0) results.met("", "no leaf nodes");
  for (const auto& [account, count] : expected) {
    const auto connected = connections[account];
    results.add(
        "",
        // The connections of unresponsive servers are unknown.
        connected >= count || !is_complete,
        fmt::format("{} of account {}",
                    base::count_of(static_cast<std::size_t>(connected), "leaf node connection"),
                    account),
        fmt::format("at least {}", count));
  }
  return results.take();
}

}  // namespace

std::vector<Condition> link_conditions() {
  return {{"gateways-connected",
           "every server has gateways to the other clusters of the plan and to those it had before",
           gateways_connected},
          {"leafnodes-connected",
           "each account has as many leaf node connections as before",
           leafnodes_connected}};
}

}  // namespace gates
