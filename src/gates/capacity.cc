// SPDX-License-Identifier: Apache-2.0
#include "cluster/snapshot_summary.h"
#include "cluster/temp_node_access.h"
#include "gates/evaluation.h"

#include <fmt/core.h>

// Checks that the other servers have capacity for the clients of the step's node. A server at its
// max_connections rejects them ("maximum connections exceeded"), and they retry until they give up.
namespace gates {

namespace {

// Returns the node's current client count, or the baseline count if the node does not respond.
int clients_to_move(const GateContext& context) {
  const auto now = fresh_sample(context, context.step.node);
  if (now) return cluster::client_count(*now.sample);
  const auto before = context.before.find(context.step.node);
  return before == context.before.end() ? 0 : before->second.clients;
}

std::vector<ConditionResult> capacity_for_clients(const GateContext& context) {
  ConditionResults results("capacity-for-clients");
  if (context.step.node.empty()) {
    results.unknown("", "this step does not target a server", "a step with a node");
    return results.take();
  }

  const std::int64_t clients = clients_to_move(context);
  const auto expected =
      fmt::format("capacity for the {} clients of {}", clients, context.step.node);
  std::int64_t capacity = 0;
  bool is_limited = true;
  std::vector<std::string> capacities;
  auto others = cluster_nodes(context, context.step.node);
  std::erase_if(others, [&](const auto* node) { return node->name == context.step.node; });
  if (others.empty() || context.plan.has_unmonitored_servers()) {
    results.met(context.step.node,
                others.empty() ? "no other monitored server in its cluster"
                               : "the capacity of excluded servers is unknown");
    return results.take();
  }

  for (const auto* node : others) {
    const auto now = fresh_sample(context, node->name);
    if (!now) {
      results.unknown(node->name, now.missing, expected);
      continue;
    }
    if (cluster::is_access_only(*now.sample)) continue;
    const auto max_connections = now.sample->varz->max_connections;
    if (max_connections <= 0) is_limited = false;  // no limit
    const auto available =
        std::max<std::int64_t>(0, max_connections - cluster::client_count(*now.sample));
    capacity += available;
    capacities.push_back(fmt::format(
        "{} ({})", node->name, max_connections > 0 ? std::to_string(available) : "unlimited"));
  }
  if (results.size() > 0) return results.take();

  results.add(context.step.node,
              !is_limited || capacity >= clients,
              "available connections: " + join_names(capacities),
              expected);
  return results.take();
}

}  // namespace

std::vector<Condition> capacity_conditions() {
  return {
      {"capacity-for-clients",
       "max_connections on the other servers is high enough for them to take this server's clients",
       capacity_for_clients,
       "raise max_connections on the other servers"}};
}

}  // namespace gates
