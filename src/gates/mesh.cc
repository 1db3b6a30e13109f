// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "cluster/diagnosis.h"
#include "cluster/healthz_assets.h"
#include "cluster/restart_risks.h"
#include "cluster/silent_routes.h"
#include "cluster/snapshot_summary.h"
#include "cluster/store_recovery.h"
#include "gates/jetstream_context.h"
#include "gates/unhealthy_assets.h"

#include <algorithm>

#include <fmt/core.h>

// Checks that the servers form one cluster. /healthz is not sufficient: it returns 200 on a server
// without routes. Routes are counted by remote server, since a pair of 2.10 servers has four
// connections (a pool of three, and one for the system account), and identified by server ID, since
// 2.9 reports no names and a restarted server has a new ID. Source: /routez of 2.9.10, 2.10.27 and
// 2.15.1.
namespace gates {

namespace {

std::vector<std::string> names_except(const std::vector<const plan::Node*>& nodes,
                                      const std::string& excluded) {
  std::vector<std::string> names;
  for (const auto* node : nodes) {
    if (node->name != excluded) names.push_back(node->name);
  }
  return names;
}

// Evaluates the routes of one node to all other nodes of `mesh`, which may contain the node itself.
void check_routes(ConditionResults& results,
                  const GateContext& context,
                  const plan::Node& node,
                  const std::vector<const plan::Node*>& mesh) {
  const auto expected = names_except(mesh, node.name);
  const auto expected_text = "routes to " + join_names(expected);
  const auto now = fresh_sample(context, node.name);
  if (!now || !now.sample->routez) {
    results.unknown(
        node.name, now ? "no /routez: " + now.sample->error : now.missing, expected_text);
    return;
  }

  const auto missing = missing_routes(context, *now.sample, mesh);
  std::vector<std::string> connected;
  for (const auto& name : expected) {
    if (!std::ranges::contains(missing, name)) connected.push_back(name);
  }
  auto text = "routes to " + join_names(connected);
  for (const auto& peer : now.sample->routez->peers) {
    const auto name = peer.remote_name.value_or("");
    if (!std::ranges::contains(missing, name)) continue;
    text += " (and a stale route to " + name + ")";
    break;
  }

  results.add(node.name, missing.empty(), text, expected_text);
  // If some routes work, the cause may as well be the network or the other end.
  if (!missing.empty() && connected.empty()) results.blame_change();
}

// A healthy server briefly reports a stream or consumer as "not current" when an application creates
// or deletes it, and until 2.9.16 also under load. Only two consecutive reports count, and none during
// the first election of the group.
bool is_transient_error(const nats::Healthz& health, const cluster::Sample& sample) {
  return cluster::cause_of(health) == cluster::HealthzCause::not_current &&
         ((sample.previous_poll && sample.previous_poll->healthy) ||
          are_forming(cluster::find_unhealthy_assets(health), sample));
}

// Returns whether a missing meta leader can be explained by other servers being down.
bool lacks_other_servers(const GateContext& context, const nats::Healthz& health) {
  return cluster::cause_of(health) == cluster::HealthzCause::no_meta_leader &&
         responsive_nodes(context).size() < expected_nodes(context).size();
}

// Checks that the node's monitoring address does not reach a different server, e.g. through a load
// balancer. The health of the server that is about to stop could be mistaken for the node's.
void check_distinct_server(ConditionResults& results,
                           const GateContext& context,
                           const plan::Node& node) {
  const auto now = fresh_sample(context, node.name);
  if (!now) return;
  for (const auto& [name, other] : context.now.nodes) {
    if (name != node.name && other.varz && other.varz->server_id == now.sample->varz->server_id)
      return results.unknown(
          node.name, "monitoring endpoint points to the same server as " + name, "");
  }
}

enum class CatchUpPolicy { reject, accept };

void check_health(ConditionResults& results,
                  const GateContext& context,
                  const plan::Node& node,
                  CatchUpPolicy catch_up_policy = CatchUpPolicy::reject) {
  const auto now = fresh_sample(context, node.name);
  if (!now || !now.sample->healthz) {
    results.unknown(
        node.name, now ? "no /healthz: " + now.sample->error : now.missing, "healthz ok");
    return;
  }

  const auto& reported = *now.sample->healthz;
  if (reported.ok()) return results.met(node.name, "healthz ok");
  if (cluster::is_recovering_store(*now.sample))
    return results.not_met(node.name,
                           "still recovering its store",
                           "",
                           "wait for the server; a restart would begin the recovery again");

  const auto health = without_accepted(reported, context.plan.policy.accept);
  if (health.ok())
    return results.met(
        node.name,
        "healthz ok, apart from an error covered by an accepted risk: " + reported.error);
  if (is_transient_error(health, *now.sample))
    return results.met(node.name, "healthz ok, apart from a transient error: " + health.error);

  const auto actual = "healthz " + health.status + ": " + health.error;
  const auto assets = cluster::find_unhealthy_assets(health);
  const bool may_wait = cluster::is_catching_up(health) || lacks_other_servers(context, health);
  if (catch_up_policy == CatchUpPolicy::accept && may_wait) return results.met(node.name, actual);

  std::vector<std::string> risks;
  for (const auto& asset : assets)
    risks.push_back(findings::entry_for(cluster::kStreamUnhealthy.at(asset, {})));
  results.not_accepted(node.name, actual, "healthz ok", risks);
  // Unlike an election or a catch-up, a failure to load an account or stream is not temporary.
  if (!assets.empty() && !cluster::is_catching_up(health)) results.blame_change();
}

std::vector<ConditionResult> full_mesh(const GateContext& context) {
  ConditionResults results("full-mesh");
  auto nodes = responsive_nodes(context);
  // Check the step's node first: both ends report a missing route, and the first report is shown.
  std::stable_partition(nodes.begin(), nodes.end(), [&](const auto* node) {
    return node->name == context.step.node;
  });

  for (const auto* node : nodes) {
    auto mesh = cluster_nodes(context, node->name);
    if (mesh.size() == 1) continue;
    std::erase_if(mesh, [&](const auto* other) {
      return other == node || !evaluates_route(context, node->name, other->name);
    });
    if (!mesh.empty() || node->name == context.step.node)
      check_routes(results, context, *node, mesh);
  }
  if (results.size() == 0) results.met("", "every cluster has a single server");
  return results.take();
}

std::vector<ConditionResult> healthz_ok(const GateContext& context) {
  ConditionResults results("healthz-ok");
  for (const auto* node : target_nodes(context))
    check_health(results, context, *node);
  return results.take();
}

std::vector<ConditionResult> healthz_ok_or_catching_up(const GateContext& context) {
  ConditionResults results("healthz-ok-or-catching-up");
  for (const auto* node : target_nodes(context))
    check_health(results, context, *node, CatchUpPolicy::accept);
  return results.take();
}

std::vector<ConditionResult> in_service(const GateContext& context) {
  ConditionResults results("in-service");
  for (const auto* node : target_nodes(context)) {
    const auto diagnosis = cluster::diagnose(context.now, node->name);
    if (const auto now = fresh_sample(context, node->name); !now) {
      results.unknown(node->name, now.missing, "");
    } else if (diagnosis.is_unavailable()) {
      results.not_met(node->name, name_of(diagnosis.health), "in service", diagnosis.remedy);
    } else {
      results.met(node->name, "in service");
    }
  }
  return results.take();
}

// Reports routes that have connected since the previous poll. A flapping route can look healthy in
// a single sample.
void check_no_new_routes(ConditionResults& results,
                         const GateContext& context,
                         const plan::Node& node,
                         const std::vector<const plan::Node*>& mesh) {
  const auto* sample = context.now.find(node.name);
  if (!sample || !sample->routez || !sample->previous_poll) return;
  for (const auto& peer : sample->routez->peers) {
    if (peer.newest <= sample->previous_poll->newest_route) continue;
    for (const auto* other : mesh) {
      const auto* remote = context.now.find(other->name);
      if (remote && remote->varz && remote->varz->server_id == peer.remote_id)
        results.add(node.name, false, "a new route to " + other->name, "stable routes");
    }
  }
}

// Checks that the other nodes form a complete, healthy cluster, so the step's node can be stopped.
std::vector<ConditionResult> other_nodes_healthy(const GateContext& context) {
  ConditionResults results("other-nodes-healthy");
  auto others = expected_nodes(context);
  std::erase_if(others, [&](const auto* node) { return node->name == context.step.node; });
  if (others.empty() && context.plan.has_unmonitored_servers()) {
    results.met("", "all other servers are excluded by the plan");
  } else if (others.empty()) {
    const auto risk = cluster::kSingleServer.at(context.step.node, {});
    if (findings::blocks(risk, context.plan.policy.accept)) {
      results.not_accepted("",
                           "no other server",
                           "another server that clients can reconnect to",
                           {findings::entry_for(risk)});
    } else {
      results.met("", "no other server");
    }
  }

  for (const auto* node : others) {
    check_distinct_server(results, context, *node);
    check_health(results, context, *node);
    auto mesh = cluster_nodes(context, node->name);
    std::erase_if(mesh, [&](const auto* other) { return other->name == context.step.node; });
    if (mesh.size() > 1) check_routes(results, context, *node, mesh);
    check_no_new_routes(results, context, *node, mesh);
    check_links(results, context, *node);
  }
  for (const auto& [sender, receiver] : cluster::find_silent_routes(context.now)) {
    if (std::ranges::contains(others, context.plan.find(sender)) &&
        std::ranges::contains(others, context.plan.find(receiver)))
      results.not_met(receiver, "nothing arrives from " + sender, "routes that carry messages");
  }
  return results.take();
}

}  // namespace

std::vector<Condition> mesh_conditions() {
  return {{"full-mesh", "every server has a route to every other server in its cluster", full_mesh},
          {"healthz-ok", "/healthz returns ok", healthz_ok},
          {"healthz-ok-or-catching-up",
           "/healthz returns ok, or reports that JetStream is recovering or not current",
           healthz_ok_or_catching_up},
          {"in-service",
           "the server has started, is not isolated, and has not disabled JetStream",
           in_service},
          {"other-nodes-healthy",
           "all servers except the one that this step targets are healthy and connected by routes "
           "and gateways",
           other_nodes_healthy}};
}

}  // namespace gates
