// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "checks/preflight.h"
#include "cluster/unlisted_servers.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

namespace checks {

namespace {

constexpr const char* kWholeCluster = "/*";

// The time that routes to a former server process need to disappear.
constexpr auto kRoutesTimeout = std::chrono::seconds(5);
constexpr auto kRecheckInterval = std::chrono::milliseconds(500);

std::vector<cluster::UnlistedServer> unlisted_servers_of(const cluster::Poller& poller) {
  return cluster::find_unlisted_servers(poller.latest(), poller.system());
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

std::vector<Finding> check_members(const plan::Plan& plan, const cluster::Poller& poller) {
  std::vector<Finding> findings;
  std::vector<std::string> missing;
  const auto unlisted = unlisted_servers_of(poller);
  const auto servers = servers_missing_from_plan(plan, unlisted);
  for (const auto& server : servers)
    missing.push_back(server.label());
  const auto clusters = other_clusters(plan, poller.latest());
  for (const auto& cluster : clusters)
    missing.push_back(cluster + kWholeCluster);
  const auto hint = fmt::format("add them to `nodes`, or exclude them with the line {}",
                                plan.line_excluding(missing));
  if (!servers.empty()) {
    findings.push_back(
        {"", "servers of the cluster are missing from the plan: " + server_names(servers), hint});
  }
  if (!clusters.empty()) {
    findings.push_back({"",
                        "clusters connected by gateways are missing from the plan: " +
                            base::join({clusters.begin(), clusters.end()}, ", "),
                        hint});
  }
  if (const auto names = unknown_exclusions(plan, unlisted); !names.empty()) {
    findings.push_back(
        {"",
         "excluded_servers contains servers that were not found: " + base::join(names, ", "),
         "correct or remove these entries; clients cannot be counted if excluded servers are not "
         "monitored",
         Severity::warning});
  }
  return findings;
}

std::string other_releases(const plan::Plan& plan, cluster::Poller& poller, base::Clock& clock) {
  const auto end = clock.now() + kRoutesTimeout;
  std::vector<cluster::UnlistedServer> servers;
  do {
    servers = servers_missing_from_plan(plan, unlisted_servers_of(poller));
    std::erase_if(servers,
                  [&](const auto& server) { return server.version == plan.release.version; });
    if (servers.empty()) return {};
    clock.wait(kRecheckInterval, {});
    poller.poll_now();
  } while (clock.now() < end);
  std::vector<std::string> names;
  for (const auto& server : servers)
    names.push_back(server.label());
  return fmt::format(
      "servers missing from the plan run another release than {}, or an unknown one: {}; add them "
      "to `nodes` and upgrade again, or exclude them with the line {}",
      plan.release.version,
      server_names(servers),
      plan.line_excluding(names));
}

}  // namespace checks
