// SPDX-License-Identifier: Apache-2.0
#include "discover/url_discovery.h"

#include "cluster/io/system_account.h"
#include "discover/membership.h"
#include "discover/server_lookup.h"
#include "nats/protocol.h"
#include "nats/url.h"
#include "net/dialer.h"
#include "net/http_client.h"
#include "net/port_check.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>

namespace discover {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr int kMonitorPort = 8222;  // the port in nats-server's documentation
constexpr auto kPortProbeTimeout = std::chrono::seconds(1);

Result<plan::Node> parse_monitoring_url(std::string text) {
  plan::Node node{.monitor_tls = text.starts_with("https://")};
  if (node.monitor_tls || text.starts_with("http://")) text.erase(0, text.find("//") + 2);
  text = text.substr(0, text.find('?'));
  const auto host = text.substr(0, text.find('/'));
  node.monitor_path = text.substr(host.size());
  if (node.monitor_path.ends_with('/')) node.monitor_path.pop_back();
  const bool has_port = host.find(':') != std::string::npos && !host.ends_with(']');
  node.monitor =
      TRY(plan::parse_address(has_port ? host : fmt::format("{}:{}", host, kMonitorPort)));
  return node;
}

// Explains why a port does not serve monitoring, and suggests a remedy.
Error explain_no_monitoring(const plan::Node& node, const std::string& error) {
  const auto& address = node.monitor;
  const auto usual = "http://" + plan::Address{address.host, kMonitorPort}.text();
  if (const auto socket = net::dial(address, kPortProbeTimeout); !socket) {
    if (socket.error().code != ErrorCode::refused) {
      return {ErrorCode::timeout,
              socket.error().what + "; if the host is only reachable over ssh, use --ssh HOST"};
    }
    return {ErrorCode::not_found,
            fmt::format("connection refused; start the server, pass its monitoring URL (by default "
                        "{}), or pass its client URL with system account credentials",
                        usual)};
  }

  if (node.monitor_tls && error.starts_with("the certificate")) return {ErrorCode::io, error};
  if (net::fetch_server_info(address, kPortProbeTimeout)) {
    return {ErrorCode::io,
            fmt::format("port {} is a NATS client port; pass the monitoring URL, by default {}, or "
                        "nats://{}",
                        address.port,
                        usual,
                        address.text())};
  }

  net::HttpClient client({.host = address.host, .port = address.port, .max_response_bytes = 4096});
  const auto response = client.request({.path = "/varz", .timeout = kPortProbeTimeout});
  // Source: Go net/http/server.go
  if (!node.monitor_tls && response.body.find("HTTPS server") != std::string::npos)
    return {ErrorCode::io, "the port uses TLS; pass https://" + address.text()};
  return {ErrorCode::io,
          fmt::format("not a NATS monitoring endpoint: {}; pass the server's `http` address with "
                      "its `http_base_path`, by default {}",
                      error,
                      usual)};
}

Result<DiscoveredServer> inspect_monitoring(const plan::Node& node, const plan::Auth& system) {
  auto server = TRY(query_monitoring(node, system));
  server.installation = TRY(platform::inspect_local_server(node.monitor));
  return server;
}

// Removes leaf nodes and hubs that the system account reaches but whose cluster no URL refers to.
void keep_named_clusters(std::vector<DiscoveredServer>& servers,
                         const std::vector<std::string>& urls) {
  std::vector<nats::Varz> named;
  for (const auto& text : urls) {
    const auto address = address_in(text);
    if (!address) continue;
    const auto info = net::fetch_server_info(*address, kPortProbeTimeout);
    for (const auto& server : servers) {
      if (info && server.varz.server_id == info->server_id) named.push_back(server.varz);
    }
  }

  const auto has_gateway = [](const nats::Varz& varz) {
    return !varz.gateway["name"].text().empty();
  };
  std::erase_if(servers, [&](const DiscoveredServer& server) {
    const auto& varz = server.varz;
    return !named.empty() && std::ranges::none_of(named, [&](const nats::Varz& one) {
      return one.server_id == varz.server_id || (has_gateway(one) && has_gateway(varz)) ||
             (one.cluster.cluster_port > 0 && one.cluster.name == varz.cluster.name);
    });
  });
}

}  // namespace

bool is_client_url(const std::string& url) {
  return url.starts_with("nats://") || url.starts_with("tls://");
}

std::optional<plan::Address> address_in(const std::string& text) {
  if (!is_client_url(text)) {
    const auto node = parse_monitoring_url(text);
    return node ? std::optional(node->monitor) : std::nullopt;
  }
  const auto url = nats::Url::parse(text);
  if (!url) return std::nullopt;
  return plan::Address{url->host, url->port == 0 ? nats::kDefaultClientPort : url->port};
}

Result<DiscoveredServer> inspect_monitoring_url(const std::string& url, const plan::Auth& system) {
  auto parsed = parse_monitoring_url(url);
  if (!parsed) return std::move(parsed).error().in(url);

  auto& node = *parsed;
  auto server = query_monitoring(node, system);
  // The URL may be that of an endpoint, such as /varz.
  if (!server && !node.monitor_path.empty()) {
    node.monitor_path.erase(node.monitor_path.rfind('/'));
    server = query_monitoring(node, system);
  }
  if (server) {
    server->installation = TRY(platform::inspect_local_server(node.monitor));
    return server;
  }

  // For a local server, the config provides the scheme and path that the URL may be missing.
  const auto installation = TRY(platform::inspect_local_server(node.monitor));
  if (!installation.command.empty()) {
    auto local = find_server_at({node.monitor}, installation, system, Trust::unconfirmed);
    if (local) local->installation = installation;
    if (local && local->monitor) return local;
  }
  return explain_no_monitoring(node, server.error().what).in(node.monitor.text());
}

Result<std::vector<DiscoveredServer>> inspect_through_system_account(
    const std::vector<std::string>& urls, const plan::Auth& system) {
  constexpr std::size_t kMaxServers = 10'000;  // in practice, the timeout ends the request
  cluster::SystemAccount account({.servers = urls, .auth = system});
  TRY(account.verify());

  std::vector<DiscoveredServer> result;
  for (const auto& response : TRY(account.request_all("VARZ", base::Json::object(), kMaxServers))) {
    auto server = query_system_account(account, response.server.name);
    if (!server) return std::move(server).error().in(response.server.name);
    result.push_back(*std::move(server));
  }

  keep_named_clusters(result, urls);
  set_peer_addresses(result);
  for (auto& server : result) {
    const auto& host = server.varz.host;
    const bool is_wildcard = host.empty() || host == "0.0.0.0" || host == "::";
    auto address = is_wildcard ? server.peer_address : "";
    if (const auto url = nats::Url::parse(urls.front()); url && is_wildcard && result.size() == 1)
      address = url->address().host;
    server.installation =
        TRY(platform::inspect_local_server({is_wildcard ? address : host, server.varz.port}));
    if (const auto& routes = server.varz.cluster;
        server.installation.command.empty() && routes.cluster_port > 0) {
      // Try the route port, because lame duck mode closes the client port.
      server.installation =
          TRY(platform::inspect_local_server({is_wildcard ? address : host, routes.cluster_port}));
    }
    server.installation.address = address;
  }
  return result;
}

std::optional<DiscoveredServer> find_monitoring(
    const plan::Address& address,
    const std::vector<DiscoveredServer>& known,
    const plan::Auth& system,
    const std::function<bool(const nats::Varz&)>& matches) {
  if (auto local = find_local_server(address, system, Trust::unconfirmed);
      local && matches(local->varz))
    return *std::move(local);

  std::set<std::tuple<int, bool, std::string>> places;
  for (const auto& server : known) {
    if (server.monitor)
      places.emplace(server.monitor.port, server.monitor_tls, server.monitor_path);
  }
  if (std::ranges::none_of(places, [](auto& place) { return std::get<0>(place) == kMonitorPort; }))
    places.emplace(kMonitorPort, false, "");

  for (const auto& [port, has_tls, path] : places) {
    auto server = inspect_monitoring(
        {.monitor = {address.host, port}, .monitor_tls = has_tls, .monitor_path = path}, system);
    if (server && matches(server->varz)) return *std::move(server);
  }
  return std::nullopt;
}

}  // namespace discover
