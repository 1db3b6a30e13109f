// SPDX-License-Identifier: Apache-2.0
#include "discover/server_lookup.h"

#include "cluster/http_monitoring_client.h"
#include "cluster/system_account.h"
#include "cluster/system_monitoring_client.h"
#include "cluster/take_sample.h"
#include "net/nats_connection.h"

namespace discover {

cluster::Sample sample_once(const plan::Address& monitor,
                            const plan::ExecutorSpec& executor,
                            const base::Clock& clock) {
  cluster::HttpMonitoringClient server(monitor, executor);
  cluster::SampleHistory history;
  return cluster::take_sample(server, monitor.text(), history, clock);
}

std::optional<DiscoveredServer> find_server_at(const std::vector<plan::Address>& addresses,
                                               const plan::ExecutorSpec& executor,
                                               const plan::Auth& system,
                                               const base::Clock& clock) {
  for (const auto& address : addresses) {
    const auto sample = sample_once(address, executor, clock);
    if (sample.varz)
      return DiscoveredServer{.monitor = address, .varz = *sample.varz, .routez = sample.routez};
  }
  if (system.empty()) return std::nullopt;
  for (const auto& address : addresses) {
    cluster::SystemAccount account({.servers = {net::client_url(address)}, .auth = system});
    const auto server = account.connected_server();
    if (!server) continue;
    const auto varz = account.request_server(*server, "VARZ", {});
    if (!varz) continue;
    cluster::SystemMonitoringClient client(account, {.name = (*varz)["server_name"].text()});
    cluster::SampleHistory history;
    const auto sample = cluster::take_sample(client, address.text(), history, clock);
    if (sample.varz)
      return DiscoveredServer{.monitor = {}, .varz = *sample.varz, .routez = sample.routez};
  }
  return std::nullopt;
}

}  // namespace discover
