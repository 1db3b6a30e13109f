// SPDX-License-Identifier: Apache-2.0
#include "discover/server_lookup.h"

#include "cluster/http_monitoring_client.h"
#include "cluster/system_account.h"
#include "cluster/system_monitoring_client.h"
#include "cluster/take_sample.h"
#include "config/read_config.h"
#include "config/server_args.h"
#include "net/nats_connection.h"

#include <algorithm>

namespace discover {

namespace {

// Returns whether `address` leads to the port on which the server listens, directly or published.
bool leads_to(const plan::Address& address, int port, const platform::Installation& installation) {
  const auto published = installation.published.find(port);
  if (published != installation.published.end() && address.host != installation.address)
    return published->second.port == address.port;
  return address.port == port;
}

}  // namespace

base::Result<config::ServerConfig> read_config(const platform::Installation& installation,
                                               const plan::Address& listens) {
  auto line = config::read_command_line(installation.command, installation.working_directory);
  return config::read_server_config({.client = listens,
                                     .config = line.config,
                                     .args = std::move(line.args),
                                     .pid_file = line.pid_file,
                                     .executor = installation.executor});
}

cluster::Sample sample_once(const plan::Address& monitor,
                            const plan::ExecutorSpec& executor,
                            const base::Clock& clock) {
  cluster::HttpMonitoringClient server(monitor, executor);
  cluster::SampleHistory history;
  return cluster::take_sample(server, monitor.text(), history, clock);
}

std::optional<DiscoveredServer> find_server_at(const std::vector<plan::Address>& addresses,
                                               const platform::Installation& installation,
                                               const plan::Auth& system,
                                               const base::Clock& clock) {
  if (addresses.empty()) return std::nullopt;
  const auto config = read_config(installation, addresses.front());
  const auto serves = [&](const plan::Address& address, config::Listener listener) {
    return config && leads_to(address, config->address(listener).port, installation);
  };
  const auto serves_another_protocol = [&](const plan::Address& address) {
    return (config && leads_to(address, config->https_address().port, installation)) ||
           std::ranges::any_of(config::kListeners, [&](config::Listener listener) {
             return serves(address, listener);
           });
  };
  for (const auto& address : addresses) {
    if (serves_another_protocol(address)) continue;
    const auto sample = sample_once(address, installation.executor, clock);
    if (sample.varz)
      return DiscoveredServer{.monitor = address, .varz = *sample.varz, .routez = sample.routez};
  }
  if (system.empty()) return std::nullopt;
  for (const auto& address : addresses) {
    if (serves_another_protocol(address) && !serves(address, config::Listener::clients)) continue;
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
