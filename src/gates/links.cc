// SPDX-License-Identifier: Apache-2.0
#include "cluster/sample.h"
#include "gates/evaluation.h"
#include "gates/unhealthy_assets.h"

#include <algorithm>
#include <set>

// Checks gateways and leaf node connections, which /healthz does not cover. A connection is
// expected only if its remote end is known to be up. The restart-node gate must not use these
// conditions, because a network failure between two sites is no reason to roll back a server.
//
// A server has one outbound gateway connection per remote cluster, to any of that cluster's
// servers. Source: /gatewayz and /leafz of 2.9.10, 2.10.27 and 2.15.1.
namespace gates {

namespace {

std::string describe_gateways(const std::set<std::string>& clusters) {
  return "gateways to " + join_names({clusters.begin(), clusters.end()});
}

// Returns whether no server of the node's cluster had a gateway to `remote` before its change. Such a
// gateway holds up no run, unless a Raft group needs it for a quorum.
bool was_down(const GateContext& context, const plan::Node& node, const std::string& remote) {
  bool is_known = false;
  for (const auto* member : context.plan.nodes_of_cluster(context.plan.cluster_of(node))) {
    const auto before = context.before.find(member->name);
    if (before == context.before.end()) continue;
    if (before->second.gateways.contains(remote)) return false;
    is_known = true;
  }
  return is_known;
}

// Returns the other clusters of the plan that have gateways. A cluster outside the plan is expected
// if the node had a gateway to it, and another server still has one.
std::set<std::string> expected_gateways(const GateContext& context,
                                        const plan::Node& node,
                                        const cluster::Sample* sample) {
  const auto before = context.before.find(node.name);
  const bool has_gateways = !sample || cluster::has_gateways(*sample);
  std::set<std::string> expected;
  for (const auto& other : context.plan.nodes) {
    const auto peer = fresh_sample(context, other.name);
    if (other.name == node.name || !peer || !cluster::has_gateways(*peer.sample)) continue;
    const auto& cluster = context.plan.cluster_of(other.name);
    if (has_gateways && cluster != context.plan.cluster_of(node.name) &&
        !was_down(context, node, cluster))
      expected.insert(cluster);
    if (before == context.before.end() || !peer.sample->gatewayz) continue;
    for (const auto& remote : before->second.gateways) {
      if (peer.sample->gatewayz->outbound.contains(remote)) expected.insert(remote);
    }
  }
  return expected;
}

void check_gateways(ConditionResults& results, const GateContext& context, const plan::Node& node) {
  const auto now = fresh_sample(context, node.name);
  const auto expected = expected_gateways(context, node, now.sample);
  if (expected.empty()) return;
  if (!now || (!now.sample->gatewayz && cluster::has_gateways(*now.sample))) {
    results.unknown(node.name,
                    now ? "no /gatewayz: " + now.sample->error : now.missing,
                    describe_gateways(expected));
    return;
  }
  std::set<std::string> connected;
  if (now.sample->gatewayz) {
    for (const auto& [cluster, server] : now.sample->gatewayz->outbound)
      connected.insert(cluster);
  }
  results.add(node.name,
              std::ranges::includes(connected, expected),
              describe_gateways(connected),
              describe_gateways(expected));
}

void check_hub(ConditionResults& results, const GateContext& context, const plan::Node& node) {
  const auto before = context.before.find(node.name);
  if (before == context.before.end() || !before->second.is_leaf_of_member) return;
  const std::string expected = "a leaf node connection to its hub";
  const auto now = fresh_sample(context, node.name);
  if (!now || (!now.sample->leafz && cluster::has_leafs(*now.sample))) {
    results.unknown(node.name, now ? "no /leafz: " + now.sample->error : now.missing, expected);
    return;
  }
  const auto& leafz = now.sample->leafz;
  const bool is_connected = leafz && std::ranges::any_of(leafz->leafs, [](const auto& leaf) {
                              return leaf.is_spoke.value_or(true);
                            });
  results.add(node.name, is_connected, is_connected ? expected : "no hub", expected);
}

Condition for_every_server(const std::string& name,
                           const std::string& meaning,
                           decltype(&check_hub) check) {
  return {name, meaning, [name, check](const GateContext& context) {
            ConditionResults results(name);
            for (const auto* node : responsive_nodes(context)) {
              if (const auto now = fresh_sample(context, node->name)) {
                check(results, context, *node);
              } else {
                results.unknown(node->name, now.missing, "its previous connections");
              }
            }
            if (results.size() == 0) results.met("", "none are expected");
            auto all = results.take();
            // If other servers lack their links too, the network between the sites may be down.
            const auto unmet =
                std::ranges::count(all, ConditionStatus::not_met, &ConditionResult::status);
            for (auto& result : all)
              result.blames_change = result.status == ConditionStatus::not_met &&
                                     (unmet == 1 || context.step.node.empty());
            return all;
          }};
}

}  // namespace

void check_links(ConditionResults& results, const GateContext& context, const plan::Node& node) {
  check_gateways(results, context, node);
  // Skip the hub check while the step's server is down, because it may be the only hub.
  const auto* changed = context.now.find(context.step.node);
  if (changed == nullptr || (changed->healthz && serves_clients(*changed->healthz)))
    check_hub(results, context, node);
}

std::vector<Condition> link_conditions() {
  return {for_every_server(
              "gateways-connected",
              "every server has a gateway connection to each of the other clusters in the plan, "
              "and to any previously connected cluster that is still reachable from other servers",
              check_gateways),
          for_every_server(
              "leafnodes-connected",
              "every leaf node in the plan is connected to its hub, if the hub is also in the plan",
              check_hub)};
}

}  // namespace gates
