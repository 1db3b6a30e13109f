// SPDX-License-Identifier: Apache-2.0
#include "discover/reported_servers.h"

#include <set>

namespace discover {

std::vector<cluster::UnlistedServer> find_missing_servers(
    const std::vector<DiscoveredServer>& servers) {
  cluster::Snapshot snapshot;
  for (const auto& server : servers) {
    auto& sample = snapshot.nodes[server.varz.server_id];
    sample.varz = server.varz;
    sample.routez = server.routez;
  }
  return cluster::find_unlisted_servers(snapshot, nullptr);
}

DiscoveredServer reported_server(const cluster::UnlistedServer& unlisted,
                                 const DiscoveredServer& reporter) {
  DiscoveredServer discovered;
  discovered.is_reported_only = true;
  discovered.varz.server_id = unlisted.id;
  discovered.varz.server_name = unlisted.name;
  discovered.varz.version = unlisted.version;
  discovered.varz.host = unlisted.client.host;
  discovered.varz.port = unlisted.client.port;

  // Servers on different hosts usually share the same route port; servers on one host cannot.
  const bool has_own_host =
      unlisted.ip != reporter.varz.cluster.addr && unlisted.ip != reporter.varz.host &&
      unlisted.ip != reporter.monitor.host && unlisted.client.port == reporter.varz.port;
  discovered.varz.cluster = {.name = unlisted.cluster,
                             .addr = unlisted.client.host,
                             .cluster_port = has_own_host ? reporter.varz.cluster.cluster_port : 0};
  std::set<int> ports;  // of the configured routes to that host
  for (const auto& url : reporter.varz.cluster.urls) {
    const auto route = plan::parse_address(url);
    if (route && route->host == unlisted.ip) ports.insert(route->port);
  }
  if (ports.size() == 1) discovered.varz.cluster.cluster_port = *ports.begin();
  return discovered;
}

}  // namespace discover
