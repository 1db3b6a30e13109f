// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "checks/check_rescue.h"
#include "checks/cluster_checks.h"
#include "checks/for_each_host.h"
#include "checks/gate_preview.h"
#include "checks/stream_plan.h"
#include "cluster/cluster_diagnosis.h"
#include "cluster/diagnosis.h"
#include "cluster/healthz_assets.h"
#include "cluster/io/inspect_server.h"
#include "cluster/orphaned_consumers.h"
#include "cluster/restart_risks.h"
#include "cluster/snapshot_summary.h"
#include "config/server_settings.h"
#include "gates/unhealthy_assets.h"
#include "platform/platform.h"
#include "playbook/operation_type.h"
#include "playbook/reload.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

namespace checks {

const findings::Kind kWrongServer(
    {.id = "wrong-server",
     .severity = findings::Severity::error,
     .why = "natsctl could stop the wrong server.",
     .explanation =
         "The name, cluster and client port that a server reports must match its node in the plan, "
         "and no two nodes may refer to the same server. A node's `executor` and addresses must "
         "point to the same server. Fix the plan rather than renaming the server, because "
         "JetStream treats a renamed server as a new peer."});

const findings::Kind kMetaGroupBroken(
    {.id = "meta-group-broken",
     .severity = findings::Severity::error,
     .why = "A restart in this state can lose streams.",
     .explanation =
         "All servers are running and connected, but the JetStream meta group has several leaders, "
         "or cannot elect one. Servers that were added before they could reach the others cause "
         "the "
         "first, and renamed servers cause the second. `natsctl status` shows the same "
         "diagnosis."});

const findings::Kind kTunnelFailed(
    {.id = "tunnel-failed",
     .severity = findings::Severity::error,
     .why = "natsctl cannot monitor a server that it cannot reach.",
     .explanation =
         "If a server's ports are not directly reachable from this host, natsctl tunnels through "
         "ssh or the Kubernetes API server. For ssh, sshd must allow TCP forwarding (the default). "
         "For Kubernetes, you need the `create pods/portforward` permission."});

namespace {

const findings::Kind kServerUnreachable(
    {.id = "server-unreachable",
     .severity = findings::Severity::error,
     .why = "natsctl cannot tell whether it is safe to stop a server.",
     .explanation = "natsctl stops a server only after confirming that all the others are healthy. "
                    "It reads /varz from each node's monitoring port, or through the system "
                    "account if the node has no `monitor`."});

const findings::Kind kDuplicateServerName(
    {.id = "duplicate-server-name",
     .severity = findings::Severity::error,
     .why = "Servers with the same name disconnect each other.",
     .explanation = "Every server in a cluster needs a unique server_name, which both natsctl and "
                    "JetStream use to identify it."});

const findings::Kind kServerUnhealthy(
    {.id = "server-unhealthy",
     .severity = findings::Severity::error,
     .why = "An unhealthy server cannot take over while another one restarts.",
     .explanation = "Every health gate requires /healthz to return ok, so the run would stop at "
                    "the first gate. A server that is isolated, or has disabled JetStream, counts "
                    "toward no quorum. `natsctl restart` takes such a server first, even while the "
                    "cluster is unhealthy."});

const findings::Kind kMissingRoutes(
    {.id = "missing-routes",
     .severity = findings::Severity::error,
     .why = "Clients that move to another server would miss messages.",
     .explanation =
         "Messages travel at most one hop between servers, so each server needs a route to every "
         "other server in its cluster. /healthz returns ok even on a server with no "
         "routes.\n\n`natsctl reload` applies a change to the routes, their credentials or their "
         "certificates even so, and then verifies the routes. `natsctl restart --only NAME` "
         "restarts a server that is at one end of every missing route, so that it dials again."});

const findings::Kind kClientCapacity(
    {.id = "client-capacity",
     .severity = findings::Severity::risk,
     .why = "The run will wait until the other servers have room for these clients.",
     .explanation = "max_connections on the other servers is too low to absorb this server's "
                    "clients. This is not an error, because client counts change and the temporary "
                    "node takes some of the clients."});

const findings::Kind kGeneratedClusterName(
    {.id = "generated-cluster-name",
     .severity = findings::Severity::note,
     .why = "Messages between servers can be lost for a second after each restart.",
     .explanation = "A server without cluster.name generates a name at startup. If that name sorts "
                    "higher than the current one, the other servers drop their routes to adopt it. "
                    "In a test that published every 10 ms, 100 messages were lost between two "
                    "servers that were not being changed.",
     .source = "seen with 2.15.1"});

const findings::Kind kTempNodeNotAdvertised(
    {.id = "temp-node-not-advertised",
     .severity = findings::Severity::error,
     .why = "The server's clients would not discover the temporary node.",
     .explanation = "Clients learn the temporary node's address from the server they are connected "
                    "to. A server with cluster.no_advertise does not announce that address."});

const nats::Varz* varz_of(const cluster::Snapshot& now, const std::string& node) {
  const auto* sample = now.find(node);
  return sample && sample->varz ? &*sample->varz : nullptr;
}

// Returns one finding with the cause, the symptoms and the remedy.
findings::Finding report_diagnosis(const Input& input, const cluster::Diagnosis& diagnosis) {
  const auto& kind = varz_of(input.now, diagnosis.node) ? kServerUnhealthy : kServerUnreachable;
  // The subject names the server, so that equal findings can be merged.
  const auto what = "The server" + diagnosis.cause.substr(diagnosis.node.size()) + ".";
  auto finding = kind.at(diagnosis.node, what, diagnosis.remedy);
  for (const auto& symptom : cluster::find_symptoms(input.now, diagnosis))
    finding.what += " " + symptom + ".";
  return finding;
}

// Such a reload stops no server, and fails unless the mesh is complete afterwards (I39).
bool may_restore_routes(const Input& input) {
  return input.phase == CheckPhase::before_reload && playbook::reloads_together(input.steps);
}

// Other checks compare storage limits and certificates with the config that the server loads next.
void check_outages(findings::Findings& found, const Input& input) {
  for (const auto& node : input.plan.nodes) {
    const auto inspection =
        input.host(node.name) && input.executors.contains(node.name)
            ? cluster::inspect_process(node, input.now, *input.executors.at(node.name))
            : cluster::Inspection();
    const auto diagnosis = cluster::diagnose(input.now, node.name, inspection);
    if (!diagnosis.is_unavailable() ||
        (diagnosis.health == cluster::Health::isolated && may_restore_routes(input)))
      continue;

    const bool is_host_reported = input.hosts.contains(node.name) && !input.host(node.name);
    const auto* sample = input.now.find(node.name);
    if (!node.monitor || !diagnosis.is_unknown() || sample == nullptr ||
        sample->contact != cluster::Contact::no_access ||
        !(platform::traits_of(node.executor).is_behind_ssh || platform::uses_pod_template(node))) {
      found.push_back(report_diagnosis(input, diagnosis));
    } else if (!is_host_reported) {
      found.push_back(kTunnelFailed.at(
          node.name, "Cannot connect directly or through a tunnel: " + sample->error + "."));
    }
  }
}

void check_identity(findings::Findings& found, const Input& input) {
  for (const auto& node : input.plan.nodes) {
    const auto* varz = varz_of(input.now, node.name);
    const auto difference = varz ? cluster::mismatch(input.plan, node, *varz) : "";
    if (!difference.empty())
      found.push_back(kWrongServer.at(node.name,
                                      "The server does not match the plan: " + difference + ".",
                                      "Correct the plan."));
  }
}

// Detects two servers with the same name, and one server configured as two nodes.
void check_duplicates(findings::Findings& found, const Input& input) {
  std::map<std::string, std::string> by_id;
  std::map<std::string, std::string> by_name;
  std::map<std::string, std::string> by_cluster;  // for nodes whose cluster is not set in the plan
  for (const auto& node : input.plan.nodes) {
    const auto* varz = varz_of(input.now, node.name);
    if (!varz) continue;
    const auto [same_id, first_id] = by_id.emplace(varz->server_id, node.name);
    if (!first_id) {
      found.push_back(
          kWrongServer.at(node.name,
                          "This node refers to the same server as node " + same_id->second + ".",
                          "Give each node its own `monitor` in the plan."));
      continue;
    }

    const auto [same_name, first_name] = by_name.emplace(varz->server_name, node.name);
    if (!first_name) {
      found.push_back(kDuplicateServerName.at(
          node.name,
          fmt::format(
              "Node {} uses the same server name, '{}'.", same_name->second, varz->server_name),
          "Set a unique server_name in each config."));
    }
    // /varz keeps the generated name from before the servers agreed on one, so routes decide first.
    const auto is_listed = [&](const std::string& id) { return by_id.contains(id); };
    const bool has_listed_peer =
        std::ranges::any_of(cluster::route_peers(*input.now.find(node.name)), is_listed);
    if (input.plan.cluster_of(node.name).empty() && !has_listed_peer)
      by_cluster.emplace(varz->cluster.name, node.name);
  }

  if (by_cluster.size() < 2) return;
  std::vector<std::string> names;
  for (const auto& [cluster, node] : by_cluster)
    names.push_back(fmt::format("{} in '{}'", node, cluster));
  found.push_back(
      kWrongServer.at("",
                      "The nodes are in different clusters: " + base::join(names, ", ") + ".",
                      "Set `cluster: NAME` for each node in the plan."));
}

const findings::Kind kClusterDegraded(
    {.id = "cluster-degraded",
     .severity = findings::Severity::note,
     .why = "This affects applications, but does not endanger the run.",
     .explanation =
         "A gateway is down, an account has reached its limit, or a consumer has no leader or is "
         "ahead of its stream. `natsctl status` shows the same diagnosis. If a Raft group needs "
         "the gateway for its quorum, other findings stop the run."});

// Reports the problems that no other check covers. The meta group has a check of its own.
void report_problems(findings::Findings& found, const Input& input) {
  using cluster::Health;
  for (const auto& problem : cluster::find_problems(input.plan, input.now)) {
    if (problem.health == Health::split_meta_group ||
        (problem.health == Health::no_meta_quorum && input.phase != CheckPhase::before_reload &&
         playbook::operation_of(input.steps).is_rolling && !has_outage(input))) {
      found.push_back(kMetaGroupBroken.at(problem.node, problem.cause + ".", problem.remedy));
    } else if (problem.health == Health::no_route) {
      if (!may_restore_routes(input))
        found.push_back(kMissingRoutes.at(problem.node, problem.cause + ".", problem.remedy));
    } else if (problem.health == Health::no_gateway ||
               (!problem.is_about_server() && !problem.is_about_links() &&
                problem.health != Health::consumer_orphaned)) {
      found.push_back(kClusterDegraded.at(problem.node, problem.cause + ".", problem.remedy));
    }
  }
}

void add_health_problem(findings::Findings& found,
                        const gates::ConditionResult& result,
                        const Input& input) {
  const auto& now = input.now;
  const auto& sample = *now.find(result.node);
  if (sample.healthz->ok())
    return found.push_back(to_finding(kServerUnhealthy, result, "Run the check again."));

  const auto assets = cluster::find_unhealthy_assets(*sample.healthz);
  const auto orphans = cluster::find_orphaned_consumers(now, sample);
  if (assets.empty()) found.push_back(report_diagnosis(input, cluster::diagnose(now, result.node)));
  for (const auto& asset : assets) {
    if (!asset.contains('/')) {
      found.push_back(gates::kAccountUnhealthy.at(
          asset,
          "The servers cannot load the account " + gates::name_of_account(asset, now) + ".",
          "Renew the account JWT if the account is still in use."));
      continue;
    }
    if (orphans.contains(asset)) {
      found.push_back(
          cluster::kStreamUnhealthy.at(asset,
                                       "No server runs this consumer, so /healthz fails.",
                                       cluster::kOrphanedConsumerRemedy));
      continue;
    }
    found.push_back(cluster::kStreamUnhealthy.at(
        asset,
        "This stream or consumer causes /healthz on " + result.node + " to fail.",
        "Wait, then check again. If this persists, check the server logs."));
  }
}

// Checks conditions that every gate requires and that waiting does not fix. No server can have a
// route to an excluded server that is out.
void check_mesh(findings::Findings& found, const Input& input) {
  auto plan = input.plan;
  plan.policy.accept = {};  // accepted risks are reported, too
  std::erase_if(plan.excluded_nodes, [&](const plan::Node& node) {
    return cluster::diagnose(input.now, node.name).is_unavailable();
  });
  for (const auto& result : preview_gate({"healthz-ok"}, plan, input.now)) {
    if (!is_rescue(input)) add_health_problem(found, result, input);
  }
  for (const auto& result : preview_gate({"full-mesh"}, plan, input.now))
    found.push_back(to_finding(
        kMissingRoutes,
        result,
        "Check that the cluster name, route credentials and routes match across the configs."));
}

void check_client_capacity(findings::Findings& found, const Input& input) {
  for (const auto* node : input.nodes) {
    for (const auto& result :
         preview_gate({"capacity-for-clients"}, input.plan, input.now, node->name)) {
      if (result.status == gates::ConditionStatus::not_met)
        found.push_back(to_finding(kClientCapacity, result));
    }
  }
}

void check_cluster_name(findings::Findings& found, const Input& input) {
  if (input.plan.nodes.size() < 2) return;
  for (const auto& node : input.plan.nodes) {
    const auto* varz = varz_of(input.now, node.name);
    if (varz && config::is_generated_cluster_name(varz->cluster.name))
      found.push_back(kGeneratedClusterName.at(node.name,
                                               "The config does not set cluster.name.",
                                               "Set the same cluster.name in every config."));
  }
}

void check_advertising(findings::Findings& found, const Input& input) {
  const auto& plan = input.plan;
  const auto added = std::ranges::find_if(input.steps.list, [](const playbook::Step& step) {
    return step.type().adds_temp_node() && !playbook::is_access_only(step);
  });
  if (added == input.steps.list.end()) return;
  const auto members = plan.nodes_of_cluster(plan.cluster_of(added->node));
  if (members.size() < 2) return;
  for (const auto* node : members) {
    if (const auto* varz = varz_of(input.now, node->name); !varz || !varz->connect_urls.empty())
      continue;
    found.push_back(
        kTempNodeNotAdvertised.at(node->name,
                                  "The server does not advertise its peers to clients.",
                                  "Remove cluster.no_advertise, or set `temp_node.use: never`."));
  }
}

void check_single_servers(findings::Findings& found, const Input& input) {
  const auto& plan = input.plan;
  const bool has_temp = plan.temp_node && plan.temp_node->use != plan::TempNode::Use::never &&
                        input.release_change != playbook::ReleaseChange::none;
  for (const auto& node : plan.nodes) {
    const auto& cluster = plan.cluster_of(node.name);
    const bool gets_temp = has_temp && plan.cluster_of(plan.temp_node->node.name) == cluster;
    const auto* sample = input.now.find(node.name);
    const bool is_only_server = sample && sample->varz && cluster::route_peers(*sample).empty() &&
                                plan.nodes_of_cluster(cluster).size() == 1;
    if (is_only_server && !gets_temp && is_restarted(input, node.name))
      found.push_back(cluster::kSingleServer.at(
          node.name,
          "This is the only server in its cluster.",
          "Schedule the restart for a quiet period. Do not add a cluster block to a server with "
          "streams: the server would delete them."));
  }
}

// Returns the node whose /varz has `value` in `field`, or an empty string.
std::string find_node_by_varz_field(const cluster::Snapshot& now,
                                    std::string nats::Varz::* field,
                                    const std::string& value) {
  for (const auto& [node, sample] : now.nodes) {
    if (sample.varz && *sample.varz.*field == value) return node;
  }
  return {};
}

findings::Findings check_executor(const Input& input, const plan::Node& node) {
  const auto* watched = varz_of(input.now, node.name);
  if (!watched) return {};
  if (const auto id = input.executors.at(node.name)->ask_server_id(); id && !id->empty()) {
    // The server may have restarted since its sample.
    if (*id == watched->server_id ||
        find_node_by_varz_field(input.poller->fetch(cluster::Freshness::health()),
                                &nats::Varz::server_id,
                                *id) == node.name)
      return {};
    const auto other = find_node_by_varz_field(input.now, &nats::Varz::server_id, *id);
    return {kWrongServer.at(
        node.name,
        fmt::format("Host {} runs {}, but this node's addresses point to another server.",
                    node.executor.host_name(),
                    other.empty() ? "a different server" : "node " + other),
        "Correct executor.host or the addresses in the plan.")};
  }

  // Fall back to the config. If it names another running server, the executor is the wrong one.
  const auto config = input.configs.find(node.name);
  const auto name = config != input.configs.end() && config->second ? config->second->name() : "";
  const auto other = find_node_by_varz_field(input.now, &nats::Varz::server_name, name);
  if (name.empty() || name == watched->server_name || other.empty()) return {};
  return {kWrongServer.at(
      node.name,
      fmt::format("This node's config uses the same server_name as node {}.", other),
      "Fix the config file, or `executor` and `config` in the plan.")};
}

}  // namespace

bool has_outage(const Input& input) {
  return std::ranges::any_of(
      cluster::find_problems(input.plan, input.now), [](const auto& problem) {
        return problem.is_unavailable() || problem.health == cluster::Health::no_route;
      });
}

findings::Findings check_executors(const Input& input) {
  auto found = for_each_host(input, [&](const plan::Node& node, const platform::Facts&) {
    return check_executor(input, node);
  });
  // Also check the server being replaced, because the run stops it.
  for (const auto& leaving : input.plan.excluded_nodes) {
    if (input.executors.contains(leaving.name))
      findings::append(found, check_executor(input, leaving));
  }
  return found;
}

findings::Findings check_cluster(const Input& input) {
  findings::Findings found;
  check_outages(found, input);
  check_identity(found, input);
  check_duplicates(found, input);
  if (!has_outage(input)) check_mesh(found, input);
  report_problems(found, input);
  if (input.phase == CheckPhase::before_reload) return found;  // no server stops
  check_client_capacity(found, input);
  check_cluster_name(found, input);
  check_advertising(found, input);
  check_single_servers(found, input);
  return found;
}

}  // namespace checks
