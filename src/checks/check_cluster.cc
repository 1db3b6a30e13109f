// SPDX-License-Identifier: Apache-2.0
#include "actions/server.h"
#include "base/text.h"
#include "checks/preflight.h"
#include "cluster/snapshot_summary.h"
#include "config/server_settings.h"
#include "gates/conditions.h"
#include "nats/version.h"

#include <fmt/core.h>

namespace checks {

namespace {

const nats::Varz* varz_of(const cluster::Snapshot& now, const std::string& node) {
  const auto* sample = now.find(node);
  return sample && sample->varz ? &*sample->varz : nullptr;
}

void check_identity(std::vector<Finding>& findings,
                    const plan::Plan& plan,
                    const cluster::Snapshot& now) {
  for (const auto& node : plan.nodes) {
    const auto* varz = varz_of(now, node.name);
    if (!varz) {
      const auto* sample = now.find(node.name);
      const auto reason = sample ? sample->error : "no sample";
      // Errors of the system account already mention it.
      findings.push_back({node.name,
                          node.monitor ? fmt::format("no response from its monitoring at {}: {}",
                                                     cluster::describe_monitoring(node),
                                                     reason)
                                       : "no monitoring data: " + reason,
                          node.monitor ? "start the server, or correct `monitor` in the plan"
                                       : "start the server, or set its `monitor` in the plan"});
      continue;
    }
    const auto difference = cluster::mismatch(plan, node, *varz);
    if (!difference.empty())
      findings.push_back({node.name,
                          difference,
                          "correct the plan; JetStream treats a renamed server as a new peer"});
  }
}

// Returns the servers by running release, in the order of the plan.
std::map<std::string, std::vector<std::string>> by_release(const plan::Plan& plan,
                                                           const cluster::Snapshot& now) {
  std::map<std::string, std::vector<std::string>> servers;
  for (const auto& node : plan.nodes) {
    if (const auto* varz = varz_of(now, node.name)) servers[varz->version].push_back(node.name);
  }
  return servers;
}

// Detects two servers with the same name, and one server configured as two nodes.
void check_duplicates(std::vector<Finding>& findings,
                      const plan::Plan& plan,
                      const cluster::Snapshot& now) {
  std::map<std::string, std::string> by_id;
  std::map<std::string, std::string> by_name;
  std::map<std::string, std::string> by_cluster;  // for nodes whose cluster is not set in the plan
  for (const auto& node : plan.nodes) {
    const auto* varz = varz_of(now, node.name);
    if (!varz) continue;
    const auto [same_id, first_id] = by_id.emplace(varz->server_id, node.name);
    if (!first_id) {
      findings.push_back(
          {node.name,
           "same server as node " + same_id->second,
           "set the monitoring address of each node in the plan; both have that of one server"});
      continue;
    }
    const auto [same_name, first_name] = by_name.emplace(varz->server_name, node.name);
    if (!first_name) {
      findings.push_back(
          {node.name,
           fmt::format(
               "duplicate server_name '{}', also used by {}", varz->server_name, same_name->second),
           "set a unique server_name: servers with the same name disconnect each other"});
    }
    if (plan.cluster_of(node.name).empty()) by_cluster.emplace(varz->cluster.name, node.name);
  }
  if (by_cluster.size() > 1) {
    std::vector<std::string> names;
    for (const auto& [cluster, node] : by_cluster)
      names.push_back(fmt::format("{}: '{}'", node, cluster));
    findings.push_back({"",
                        "the nodes are in different clusters: " + base::join(names, ", "),
                        "set `cluster: NAME` for each node in the plan"});
  }
}

// Checks conditions that every gate requires and that waiting does not fix. Servers that do not
// respond have their own findings and are excluded, since no server can have a route to them.
void check_mesh(std::vector<Finding>& findings,
                const plan::Plan& plan,
                const cluster::Snapshot& now) {
  base::Time newest{};
  for (const auto& [node, sample] : now.nodes)
    newest = std::max(newest, sample.taken);
  const playbook::Step step{
      .id = "cluster/preflight", .action = "preflight", .node = {}, .args = {}, .gate = {}};
  const cluster::Baseline no_baseline;
  auto responsive = plan;
  for (auto* list : {&responsive.nodes, &responsive.excluded_nodes})
    std::erase_if(*list, [&](const auto& node) { return !varz_of(now, node.name); });
  for (const auto& result : gates::evaluate({"healthz-ok", "full-mesh"},
                                            {responsive, step, now, no_baseline, newest, false})) {
    if (result.status == gates::ConditionStatus::met) continue;
    const bool is_draining =
        result.actual.find("failed to be ready for connections") != std::string::npos;
    const auto hint = result.condition == "full-mesh"
                          ? "compare cluster name, credentials and routes in the configs"
                      : is_draining
                          ? "the server is starting or in lame duck mode; wait, then try again"
                          : gates::hint_for(result);
    findings.push_back(
        {result.node, fmt::format("{}, expected {}", result.actual, result.expected), hint});
  }
}

// Checks that the other members have capacity for each member's clients. Reports no error, since
// the number of clients changes and the temporary node accepts some of them.
void check_client_capacity(std::vector<Finding>& findings,
                           const plan::Plan& plan,
                           const cluster::Snapshot& now) {
  const cluster::Baseline no_baseline;
  for (const auto& node : plan.nodes) {
    const auto* sample = now.find(node.name);
    if (!sample) continue;
    const playbook::Step step{.id = "cluster/preflight",
                              .action = "preflight",
                              .node = node.name,
                              .args = {},
                              .gate = {}};
    for (const auto& result : gates::evaluate(
             {"capacity-for-clients"}, {plan, step, now, no_baseline, sample->taken, false})) {
      if (result.status != gates::ConditionStatus::not_met) continue;
      findings.push_back(
          {result.node, result.actual, "expected: " + result.expected, Severity::warning});
    }
  }
}

// Observed on 2.15.1 with a message every 10 ms: 100 messages were lost between two servers that
// had not been changed.
void check_cluster_name(std::vector<Finding>& findings,
                        const plan::Plan& plan,
                        const cluster::Snapshot& now) {
  if (plan.nodes.size() < 2) return;
  for (const auto& node : plan.nodes) {
    const auto* varz = varz_of(now, node.name);
    if (!varz || !config::is_generated_cluster_name(varz->cluster.name)) continue;
    findings.push_back({"",
                        "cluster.name is not set: a starting server generates one, and if it sorts "
                        "higher, the other servers drop their routes for a second to adopt it",
                        "set the same cluster { name: … } in every config",
                        Severity::warning});
    return;
  }
}

void check_advertising(std::vector<Finding>& findings,
                       const plan::Plan& plan,
                       const cluster::Snapshot& now) {
  using Use = plan::TempNode::Use;
  if (!plan.temp_node || plan.temp_node->use == Use::never) return;
  const auto& temp = plan.temp_node->node.name;
  const auto members = plan.nodes_of_cluster(plan.cluster_of(temp));
  if (members.size() < 2) return;
  std::vector<std::string> not_advertising;
  for (const auto* node : members) {
    const auto* varz = varz_of(now, node->name);
    if (varz && varz->connect_urls.empty()) not_advertising.push_back(node->name);
  }
  if (plan.temp_node->use == Use::automatic && not_advertising.size() == members.size()) {
    findings.push_back(
        {"",
         fmt::format("{} is not used, because clients cannot find it: the servers do not advertise "
                     "other servers",
                     temp),
         "remove cluster.no_advertise, or configure several server URLs in the clients",
         Severity::warning});
    return;
  }
  for (const auto& node : not_advertising) {
    findings.push_back(
        {node,
         fmt::format("does not advertise other servers, so its clients cannot find {}", temp),
         "remove cluster.no_advertise, or set temp_node.use: never"});
  }
}

// Returns whether the member already runs the plan's release, so that the run does not restart it.
bool already_runs_release(const plan::Plan& plan,
                          const cluster::Snapshot& now,
                          const std::string& node,
                          playbook::ReleaseChange release) {
  const auto* varz = varz_of(now, node);
  return release != playbook::ReleaseChange::none && varz && varz->version == plan.release.version;
}

// Reports a server without another one that could serve its clients and streams during its restart.
void check_interruption(std::vector<Finding>& findings,
                        const plan::Plan& plan,
                        const cluster::Snapshot& now,
                        playbook::ReleaseChange release) {
  const bool has_temp = plan.temp_node && plan.temp_node->use != plan::TempNode::Use::never &&
                        release != playbook::ReleaseChange::none;
  if (plan.policy.accept_interruption) return;
  for (const auto& node : plan.nodes) {
    const auto& cluster = plan.cluster_of(node.name);
    const bool gets_temp = has_temp && plan.cluster_of(plan.temp_node->node.name) == cluster;
    const auto* sample = now.find(node.name);
    const bool is_only_server = sample && sample->varz && cluster::route_peers(*sample).empty() &&
                                plan.nodes_of_cluster(cluster).size() == 1;
    if (!is_only_server || gets_temp || already_runs_release(plan, now, node.name, release))
      continue;
    findings.push_back(
        {node.name,
         "only server of its cluster: its clients and streams are offline while it restarts",
         "add a server to its cluster, or accept the interruption with policy.accept_interruption: "
         "true"});
  }
}

}  // namespace

std::vector<Finding> check_cluster(const plan::Plan& plan,
                                   const cluster::Snapshot& now,
                                   playbook::ReleaseChange release) {
  std::vector<Finding> findings;
  check_identity(findings, plan, now);
  check_duplicates(findings, plan, now);
  check_mesh(findings, plan, now);
  check_client_capacity(findings, plan, now);
  check_cluster_name(findings, plan, now);
  check_advertising(findings, plan, now);
  check_interruption(findings, plan, now, release);
  return findings;
}

std::vector<Finding> check_release_change(playbook::ReleaseChange release,
                                          const plan::Plan& plan,
                                          const cluster::Snapshot& now) {
  using playbook::ReleaseChange;
  std::vector<Finding> findings;
  const auto& expected = plan.release.version;
  for (const auto& [version, servers] : by_release(plan, now)) {
    const auto running = nats::Version::parse(version);
    const auto target = nats::Version::parse(expected);
    if (version == expected || !running || !target) continue;
    const bool down = *target < *running;
    const auto node_list = base::join(servers, ", ");
    const auto what = fmt::format("running release {}, expected {}", version, expected);
    if (release == ReleaseChange::none) {
      findings.push_back({node_list,
                          what,
                          "this playbook does not change the release: set release.version to the "
                          "running release, or upgrade first"});
    } else if (release == ReleaseChange::downgrade && !down) {
      findings.push_back({node_list, what, "this playbook supports only downgrades"});
    } else if (release == ReleaseChange::any && down) {
      findings.push_back({node_list,
                          what,
                          "this is a downgrade: --playbook downgrade allows more time after the "
                          "first server and for each store to be read again",
                          Severity::warning});
    }
  }
  return findings;
}

}  // namespace checks
