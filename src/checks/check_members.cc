// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "base/wait.h"
#include "checks/cluster_checks.h"
#include "checks/outdated_servers.h"
#include "cluster/io/unlisted_servers.h"
#include "cluster/offline_peers.h"
#include "playbook/repair.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

namespace checks {

const findings::Kind kUnlistedServers(
    {.id = "unlisted-servers",
     .severity = findings::Severity::error,
     .why = "Unlisted servers would be neither upgraded nor monitored.",
     .explanation = "An upgrade is complete only when every server runs the new version. The plan "
                    "must therefore list each server in the cluster, and each cluster connected by "
                    "a gateway, under `nodes` or `excluded_servers`. A server listed in both is "
                    "monitored but not changed. Every server in the JetStream meta group must be "
                    "under `nodes`, so that natsctl can calculate quorum."});

namespace {

const findings::Kind kUnknownExclusion(
    {.id = "unknown-exclusion",
     .severity = findings::Severity::note,
     .why = "natsctl cannot get a complete client count because it cannot monitor this excluded "
            "server.",
     .explanation = "An `excluded_servers` entry does not match any server connected to the "
                    "cluster. The server is down, has been removed, or its name is misspelled."});

constexpr const char* kWholeCluster = "/*";

// How long to wait for stale routes to an exited server process to close.
constexpr auto kRoutesTimeout = std::chrono::seconds(5);
constexpr auto kRecheckInterval = std::chrono::milliseconds(500);

std::vector<cluster::UnlistedServer> unlisted_servers_of(const cluster::Poller& poller) {
  return cluster::find_unlisted_servers(poller.cached(), poller.system());
}

// Returns the servers that the plan neither lists nor excludes.
std::vector<cluster::UnlistedServer> servers_missing_from_plan(
    const plan::Plan& plan, std::vector<cluster::UnlistedServer> unlisted) {
  std::erase_if(unlisted, [&](const cluster::UnlistedServer& server) {
    return plan.find(server.name) != nullptr || plan.excludes(server.name) ||
           plan.excludes(server.id);
  });
  return unlisted;
}

// Returns excluded names that no server of the cluster has: the server is down, or the name is
// wrong.
std::vector<std::string> unknown_exclusions(const plan::Plan& plan,
                                            const std::vector<cluster::UnlistedServer>& unlisted) {
  auto names = plan.excluded_servers;
  std::erase_if(names, [&](const std::string& name) {
    return name.ends_with(kWholeCluster) || plan.find(name) != nullptr ||
           std::any_of(unlisted.begin(), unlisted.end(), [&](const auto& server) {
             return name == server.name || name == server.id;
           });
  });
  return names;
}

std::string server_names(const std::vector<cluster::UnlistedServer>& servers) {
  std::vector<std::string> names;
  for (const auto& server : servers)
    names.push_back(server.text());
  return base::join(names, ", ");
}

// Returns the clusters connected by gateways; if they share a JetStream domain, they share its
// quorum.
std::set<std::string> other_clusters(const plan::Plan& plan, const cluster::Snapshot& now) {
  std::set<std::string> clusters;
  for (const auto& [node, sample] : now.nodes) {
    if (!sample.gatewayz) continue;
    for (const auto& [cluster, server] : sample.gatewayz->outbound)
      clusters.insert(cluster);
  }
  for (const auto& cluster : plan.clusters())
    clusters.erase(cluster);
  std::erase_if(clusters,
                [&](const auto& cluster) { return plan.excludes(cluster + kWholeCluster); });
  return clusters;
}

}  // namespace

findings::Findings check_members(const Input& input) {
  const auto& plan = input.plan;
  findings::Findings found;
  std::vector<std::string> missing;
  const auto unlisted = unlisted_servers_of(*input.poller);
  auto servers = servers_missing_from_plan(plan, unlisted);
  // A route to a dead host takes minutes to time out. check_repair() decides whether the peer is gone.
  for (const auto& peer : playbook::repair_options_of(input.steps).peers)
    std::erase_if(servers,
                  [&](const auto& server) { return cluster::is_same_peer(peer, server.name); });
  for (const auto& server : servers)
    missing.push_back(server.label());
  const auto clusters = other_clusters(plan, input.now);
  for (const auto& cluster : clusters)
    missing.push_back(cluster + kWholeCluster);
  const auto remedy =
      "Pass the hosts or URLs of the missing servers. In a plan, add them to `nodes`, or exclude "
      "them with the line " +
      plan.line_excluding(missing);

  if (!servers.empty()) {
    found.push_back(kUnlistedServers.at(
        "", "The plan is missing these servers: " + server_names(servers) + ".", remedy));
  }
  if (!clusters.empty()) {
    const auto names = base::join({clusters.begin(), clusters.end()}, ", ");
    found.push_back(kUnlistedServers.at(
        "",
        "The plan is missing these clusters, which are connected by gateways: " + names + ".",
        remedy));
  }

  for (const auto& name : unknown_exclusions(plan, unlisted)) {
    found.push_back(kUnknownExclusion.at(
        name,
        "This excluded_servers entry does not match any server in the cluster.",
        "Correct or remove the entry."));
  }
  return found;
}

std::string describe_outdated_servers(const plan::Plan& plan, cluster::Poller& poller) {
  std::vector<cluster::UnlistedServer> servers;
  const auto are_gone = [&] {
    if (!servers.empty()) poller.refresh();
    servers = servers_missing_from_plan(plan, unlisted_servers_of(poller));
    std::erase_if(servers,
                  [&](const auto& server) { return server.version == plan.release.version; });
    return servers.empty();
  };
  // If the wait is canceled, use the result of the last poll.
  static_cast<void>(base::wait_until(
      {"waiting for stale routes to close", kRoutesTimeout, kRecheckInterval}, are_gone));
  if (servers.empty()) return {};

  std::vector<std::string> names;
  for (const auto& server : servers)
    names.push_back(server.label());
  return fmt::format(
      "servers missing from the plan are not running {}, or their version is unknown: {}; add them "
      "to `nodes` and upgrade again, or exclude them with the line {}",
      plan.release.version,
      server_names(servers),
      plan.line_excluding(names));
}

}  // namespace checks
