// SPDX-License-Identifier: Apache-2.0
#include "discover/server_lookup.h"

#include "base/wait.h"
#include "cluster/io/http_monitoring_client.h"
#include "cluster/io/system_monitoring_client.h"
#include "cluster/io/take_sample.h"
#include "cluster/temp_node_access.h"
#include "config/read_config.h"
#include "config/server_args.h"
#include "nats/protocol.h"
#include "net/dialer.h"
#include "net/nats_connection.h"
#include "net/port_check.h"
#include "platform/platform.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace discover {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// Returns whether `address` leads to the port on which the server listens, directly or published.
bool maps_to_port(const plan::Address& address,
                  int port,
                  const platform::Installation& installation) {
  const auto published = installation.published.find(port);
  if (published != installation.published.end() && address.host != installation.address)
    return published->second.port == address.port;
  return address.port == port;
}

Result<DiscoveredServer> sample_server(cluster::MonitoringClient& server) {
  cluster::SampleHistory history;
  const auto sample = cluster::take_sample(server, "", history, base::current_clock());
  if (!sample.varz)
    return Error(sample.is_port_closed() ? ErrorCode::refused : ErrorCode::io, sample.error);
  return DiscoveredServer{.monitor = {}, .varz = *sample.varz, .routez = sample.routez};
}

Result<DiscoveredServer> query_as_system_user(cluster::SystemSettings settings) {
  cluster::SystemAccount account(std::move(settings));
  const auto id = TRY(account.connected_server());
  const auto varz = TRY(account.request_server(id, "VARZ", {}));
  return query_system_account(account, varz["server_name"].text());
}

// Describes a cluster member from its config and the INFO it sends before authentication.
std::optional<DiscoveredServer> query_client_port(const plan::Node& node,
                                                  const config::ServerConfig& config) {
  const auto routes = config.address(config::Listener::cluster);
  if (routes.port <= 0) return std::nullopt;
  const auto info = net::fetch_server_info(net::client_address(node), std::chrono::seconds(2));
  if (!info) return std::nullopt;

  const auto clients = config.address(config::Listener::clients);
  DiscoveredServer server{.monitor = {},
                          .varz = {.server_id = info->server_id,
                                   .server_name = info->server_name,
                                   .version = info->version,
                                   .host = clients.host,
                                   .port = clients.port,
                                   .connect_urls = info->connect_urls},
                          .is_reported_only = true};
  server.varz.tags = config.tags();
  server.varz.tls_required = info->tls_required;
  server.varz.cluster = {.name = info->cluster,
                         .addr = routes.host,
                         .cluster_port = routes.port,
                         .tls_required = config.tls(config::Listener::cluster).has_value()};
  for (const auto& url : config.routes())
    server.varz.cluster.urls.push_back(url.address().text());
  return server;
}

Error client_port_closed() {
  return {ErrorCode::timeout, "the client port is closed"};
}

bool is_client_port_closed(const plan::Node& node) {
  const auto socket = net::dial(net::client_address(node), std::chrono::seconds(1));
  return !socket && socket.error().code == ErrorCode::refused;
}

// A server that is stalled, starting or stopping does not answer on its monitoring port either. It has
// none only if it keeps serving clients, and the port that its config may name is not open.
Result<DiscoveredServer> find_without_monitoring(const std::vector<plan::Node>& client_ports,
                                                 const std::optional<plan::Node>& monitored,
                                                 const config::ServerConfig* config,
                                                 const Access& access) {
  const auto ask_again = [&]() -> std::optional<Result<DiscoveredServer>> {
    if (!monitored) return std::nullopt;
    cluster::HttpMonitoringClient client(*monitored, access.auth);
    constexpr auto kTimeout = std::chrono::seconds(2);
    const auto asked = base::current_clock().now();
    const auto varz = client.request(cluster::MonitoringEndpoint::varz, {}, kTimeout);
    // A container engine accepts connections to a published port that is not open, and closes them.
    const bool is_silent = client.has_access() &&
                           base::current_clock().now() - asked >= kTimeout / 2 && !varz &&
                           varz.error().code == ErrorCode::timeout;
    if (!varz && !is_silent) return std::nullopt;
    if (varz) {
      if (auto server = query_monitoring(*monitored, access)) return server;
    }
    return Error(ErrorCode::timeout, "the monitoring port does not respond");
  };

  if (auto server = ask_again()) return *std::move(server);
  for (const auto& node : client_ports) {
    if (auto server = config != nullptr ? query_client_port(node, *config) : std::nullopt)
      return ask_again().value_or(*std::move(server));  // it may just have started
  }
  if (std::ranges::all_of(client_ports, is_client_port_closed)) return client_port_closed();
  return ask_again().value_or(Error(ErrorCode::not_found, kNoMonitoring));
}

}  // namespace

Result<DiscoveredServer> query_monitoring(plan::Node node, const Access& access) {
  if (node.monitor_tls && node.tls_name.empty()) node.tls_name = choose_tls_name(node, {}, access);
  cluster::HttpMonitoringClient client(node, access.auth);
  auto server = TRY(sample_server(client));
  server.monitor = node.monitor;
  server.monitor_tls = node.monitor_tls;
  server.monitor_path = node.monitor_path;
  return server;
}

Result<DiscoveredServer> query_system_account(cluster::SystemAccount& account,
                                              const std::string& name) {
  cluster::SystemMonitoringClient client(account, {.name = name});
  return sample_server(client);
}

std::string describe_last_crash(const platform::Installation& installation) {
  const auto exit = platform::make_executor({.executor = installation.executor})->find_exit({});
  if (!exit || exit->cause != platform::ExitCause::crash) return {};
  return describe(*exit) + (exit->log.empty() ? "" : ": " + exit->log);
}

Result<config::ServerConfig> read_config(const platform::Installation& installation,
                                         const plan::Address& listens) {
  auto line = config::read_command_line(installation.command, installation.working_directory);
  return config::read_server_config({.client = listens,
                                     .config = line.config,
                                     .args = std::move(line.args),
                                     .pid_file = line.pid_file,
                                     .executor = installation.executor});
}

Result<DiscoveredServer> find_server_at(const std::vector<plan::Address>& addresses,
                                        const platform::Installation& installation,
                                        const Access& access,
                                        Trust trust) {
  Error failure(ErrorCode::not_found, kNoMonitoring);
  if (addresses.empty()) return client_port_closed();

  const auto config = read_config(installation, addresses.front());
  const auto serves = [&](const plan::Address& address, config::Listener listener) {
    return config && maps_to_port(address, config->address(listener).port, installation);
  };
  const auto serves_another_protocol = [&](const plan::Address& address) {
    return address.port == nats::kDefaultClientPort ||
           std::ranges::any_of(config::kListeners, [&](config::Listener listener) {
             return serves(address, listener);
           });
  };

  const auto& executor = installation.executor;
  std::optional<plan::Node> monitored;  // with the monitoring port that the config names
  for (const auto& address : addresses) {
    if (serves_another_protocol(address)) continue;
    const plan::Node node{
        .monitor = address,
        .executor = executor,
        .monitor_tls = config && maps_to_port(address, config->https_address().port, installation),
        .monitor_path = config ? config->http_base_path() : ""};
    auto server = query_monitoring(node, access);
    if (server) return server;
    if (node.monitor_tls ||
        (config && maps_to_port(address, config->http_address().port, installation)))
      monitored = node;
    const auto tunnel = net::tunnel_status(std::vector{node}).failure;
    if (!tunnel.empty()) {
      failure = {ErrorCode::io, "cannot connect directly or through a tunnel: " + tunnel};
    } else if (node.monitor_tls && failure.code == ErrorCode::not_found) {
      failure = {ErrorCode::io, "HTTPS monitoring failed: " + server.error().what};
    }
  }

  for (const auto& address : addresses) {
    const bool may_serve_clients = !config || serves(address, config::Listener::clients);
    if (!may_serve_clients) continue;
    plan::Node node{.client = address, .executor = executor};
    platform::add_routes(node);
    if (auto temp = temp_node_of(installation);
        temp && config && std::ranges::contains(config->tags(), cluster::kAccessOnlyTag)) {
      temp->node.client = address;
      if (auto server = query_as_system_user(cluster::temp_node_settings(*temp))) return server;
    }
    if (trust == Trust::unconfirmed || access.auth.empty()) continue;
    if (!config || config->tls(config::Listener::clients)) {
      node.tls_name = choose_tls_name(node, config ? std::optional(*config) : std::nullopt, access);
      platform::add_routes(node);
    }
    auto server = query_as_system_user({.servers = {net::client_url(node)}, .auth = access.auth});
    if (server) return server;
    if (server.error().code == ErrorCode::refused && failure.code == ErrorCode::not_found)
      failure = std::move(server).error().in("no monitoring port found");
  }

  std::vector<plan::Node> client_ports;
  for (const auto& address : addresses) {
    if (!config || serves(address, config::Listener::clients))
      client_ports.push_back({.client = address, .executor = executor});
  }
  if (client_ports.empty()) return client_port_closed();
  if (failure.code != ErrorCode::not_found) return failure;
  return find_without_monitoring(client_ports, monitored, config ? &*config : nullptr, access);
}

Result<DiscoveredServer> find_local_server(const plan::Address& address,
                                           const Access& access,
                                           Trust trust) {
  const auto installation = TRY(platform::inspect_local_server(address));
  if (installation.listeners.empty())
    return Error(ErrorCode::not_found, "no local server process is listening on this address");
  auto server = TRY(find_server_at(installation.listeners, installation, access, trust));
  server.installation = installation;
  return server;
}

}  // namespace discover
