// SPDX-License-Identifier: Apache-2.0
#include "cluster/snapshot_summary.h"
#include "cluster/temp_node_access.h"
#include "gates/evaluation.h"

#include <algorithm>

// Checks where clients are connected and which servers they know.
namespace gates {

namespace {

void check_drained(ConditionResults& results, const GateContext& context) {
  const auto& name = context.step.node;
  const auto* sample = context.now.find(name);
  if (sample && sample->is_port_closed() &&
      context.time - sample->taken <= context.plan.policy.gates.max_sample_age) {
    results.met(name, "the server has exited");
    return;
  }
  const auto now = fresh_sample(context, name);
  if (!now) {
    results.unknown(name, now.missing, "no clients, or the server has exited");
  } else {
    results.add(name,
                cluster::client_count(*now.sample) == 0,
                cluster::describe_clients(*now.sample),
                "no clients");
  }
}

std::vector<ConditionResult> clients_drained(const GateContext& context) {
  ConditionResults results("clients-drained");
  if (context.step.node.empty()) {
    results.unknown("", "this step does not target a server", "a step with a node");
    return results.take();
  }
  check_drained(results, context);
  return results.take();
}

// Returns whether a URL in connect_urls belongs to the temporary node. By default, a server
// advertises the address that it is bound to, or every address of its host if it listens on all
// interfaces. A URL therefore also matches if it has the node's port and the node lists it too.
bool is_temp_node_url(const std::string& url,
                      const plan::Node& temp,
                      const cluster::Sample* sample) {
  if (url == temp.client.text()) return true;
  if (!sample || !sample->varz || !url.ends_with(":" + std::to_string(temp.client.port)))
    return false;
  const auto& own = sample->varz->connect_urls;
  return std::ranges::contains(own, url);
}

std::vector<ConditionResult> temp_node_advertised(const GateContext& context) {
  ConditionResults results("temp-node-advertised");
  if (!context.plan.temp_node) {
    results.unknown("", "the plan has no temporary node", "temp_node in the plan");
    return results.take();
  }

  const auto& temp = context.plan.temp_node->node;
  const auto* temp_sample = context.now.find(temp.name);
  if (temp_sample && cluster::is_access_only(*temp_sample)) {
    results.met(temp.name, "accepts no clients");
    return results.take();
  }

  const bool temp_has_no_urls =
      temp_sample && temp_sample->varz && temp_sample->varz->connect_urls.empty();
  const auto expected = temp.client.text() + " in connect_urls";
  for (const auto* node : context.plan.nodes_of_cluster(context.plan.cluster_of(temp.name))) {
    const auto& member = *node;
    const auto now = fresh_sample(context, member.name);
    if (!now) {
      results.unknown(member.name, now.missing, expected);
      continue;
    }
    const auto& urls = now.sample->varz->connect_urls;
    const bool is_advertised = std::any_of(urls.begin(), urls.end(), [&](const auto& url) {
      return is_temp_node_url(url, temp, temp_sample);
    });
    auto text = "connect_urls " + join_names(urls);
    if (!is_advertised && urls.empty()) text = "no connect_urls; is cluster.no_advertise set?";
    if (!is_advertised && temp_has_no_urls)
      text += "; " + temp.name + " advertises no client URLs because its config sets no_advertise";
    results.add(member.name, is_advertised, text, expected);
  }
  return results.take();
}

}  // namespace

std::vector<Condition> client_conditions() {
  return {{"clients-drained", "the node has no clients, or has exited", clients_drained},
          {"temp-node-advertised",
           "every cluster member advertises the temporary node to its clients",
           temp_node_advertised}};
}

}  // namespace gates
