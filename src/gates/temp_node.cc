// SPDX-License-Identifier: Apache-2.0
#include "cluster/snapshot_summary.h"
#include "gates/evaluation.h"

#include <algorithm>

// Checks that the temporary node has joined the cluster, and that it has been removed completely.
namespace gates {

namespace {

std::vector<ConditionResult> no_temp_node(const std::string& condition) {
  ConditionResults results(condition);
  results.unknown("", "the plan has no temporary node", "temp_node in the plan");
  return results.take();
}

std::vector<ConditionResult> temp_node_joined(const GateContext& context) {
  if (!context.plan.temp_node) return no_temp_node("temp-node-joined");
  ConditionResults results("temp-node-joined");
  const auto& temp = context.plan.temp_node->node;
  const auto members = context.plan.nodes_of_cluster(context.plan.cluster_of(temp.name));

  const auto check_pair = [&](const plan::Node& node,
                              const std::vector<const plan::Node*>& expected) {
    std::vector<std::string> names;
    for (const auto* peer : expected)
      names.push_back(peer->name);
    const auto expected_text = "routes to " + join_names(names);
    const auto now = fresh_sample(context, node.name);
    if (!now || !now.sample->routez) {
      results.unknown(
          node.name, now ? "no /routez: " + now.sample->error : now.missing, expected_text);
      return;
    }
    const auto missing = missing_routes(context, *now.sample, expected);
    results.add(node.name,
                missing.empty(),
                missing.empty() ? expected_text : "no route to " + join_names(missing),
                expected_text);
  };

  check_pair(temp, members);
  for (const auto* member : members)
    check_pair(*member, {&temp});

  const auto now = fresh_sample(context, temp.name);
  if (now && now.sample->healthz && !now.sample->healthz->ok()) {
    results.not_met(temp.name, "healthz " + now.sample->healthz->error, "healthz ok");
  }
  return results.take();
}

// Returns whether a route belongs to the temporary node: by its name, or, since 2.9 reports no
// names, because its remote server is not a member.
bool is_temp_node_route(const nats::RoutePeer& peer, const GateContext& context) {
  if (peer.remote_name) return *peer.remote_name == context.plan.temp_node->node.name;
  return std::none_of(
      context.plan.nodes.begin(), context.plan.nodes.end(), [&](const plan::Node& member) {
        const auto* sample = context.now.find(member.name);
        return sample && sample->varz && sample->varz->server_id == peer.remote_id;
      });
}

// Returns whether a server in another cluster still has a gateway connection to the temporary node.
// Any remote server in the temporary node's cluster that is not a member is assumed to be that
// node.
bool has_gateway_to_temp_node(const cluster::Sample& sample, const GateContext& context) {
  const auto& cluster = context.plan.cluster_of(context.plan.temp_node->node.name);
  const auto& outbound = sample.gatewayz->outbound;
  const auto gateway = outbound.find(cluster);
  if (gateway == outbound.end()) return false;
  const auto members = context.plan.nodes_of_cluster(cluster);
  return std::none_of(members.begin(), members.end(), [&](const auto* member) {
    const auto* member_sample = context.now.find(member->name);
    return member_sample && member_sample->varz &&
           member_sample->varz->server_id == gateway->second;
  });
}

// Checks that a cluster member has no route to the temporary node and no longer advertises it.
void check_same_cluster(ConditionResults& results,
                        const GateContext& context,
                        const std::string& member) {
  const auto& temp = context.plan.temp_node->node;
  const auto expected = "no connection to " + temp.name;
  const auto now = fresh_sample(context, member);
  if (!now || !now.sample->routez) {
    results.unknown(member, now ? "no /routez: " + now.sample->error : now.missing, expected);
    return;
  }

  const auto& peers = now.sample->routez->peers;
  const auto& urls = now.sample->varz->connect_urls;
  const bool has_route = std::any_of(peers.begin(), peers.end(), [&](const auto& peer) {
    return is_temp_node_route(peer, context);
  });
  // /varz keeps the last list if the new one is empty, as on a host with only a loopback interface.
  // Source: nats-server server/monitor.go, updateVarzRuntimeFields.
  const bool is_advertised = urls.size() > 1 && std::ranges::contains(urls, temp.client.text());
  std::string text = has_route ? "a route to a server that is not a cluster member" : expected;
  if (!has_route && is_advertised) text = "still advertises " + temp.client.text();
  results.add(member, !has_route && !is_advertised, text, expected);
}

// Checks that a server in another cluster has no gateway connection to the temporary node.
void check_other_cluster(ConditionResults& results,
                         const GateContext& context,
                         const std::string& node) {
  const auto expected = "no connection to " + context.plan.temp_node->node.name;
  const auto now = fresh_sample(context, node);
  if (now && !cluster::has_gateways(*now.sample)) return;
  if (!now || !now.sample->gatewayz) {
    results.unknown(node, now ? "no /gatewayz: " + now.sample->error : now.missing, expected);
    return;
  }
  const bool has_gateway = has_gateway_to_temp_node(*now.sample, context);
  results.add(node,
              !has_gateway,
              has_gateway ? "a gateway to a server that is not a cluster member" : expected,
              expected);
}

std::vector<ConditionResult> temp_node_removed(const GateContext& context) {
  if (!context.plan.temp_node) return no_temp_node("temp-node-removed");
  ConditionResults results("temp-node-removed");
  const auto& temp = context.plan.temp_node->node;
  const auto* sample = context.now.find(temp.name);
  if (sample && !sample->is_port_closed()) {
    results.not_met(temp.name, sample->varz ? "still running" : sample->error, "no listener");
  }
  for (const auto& node : context.plan.nodes) {
    const bool is_same_cluster =
        context.plan.cluster_of(node.name) == context.plan.cluster_of(temp.name);
    is_same_cluster ? check_same_cluster(results, context, node.name)
                    : check_other_cluster(results, context, node.name);
  }
  return results.take();
}

}  // namespace

std::vector<Condition> temp_node_conditions() {
  return {{"temp-node-joined",
           "the temporary node has routes to and from every cluster member",
           temp_node_joined},
          {"temp-node-removed",
           "the temporary node has exited and no server has a route to it",
           temp_node_removed}};
}

}  // namespace gates
