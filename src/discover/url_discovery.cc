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
#include <map>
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

// A server logs its address as 0.0.0.0:4222, and clients accept that for the loopback address.
plan::Address dialable(const plan::Address& address) {
  return address.is_wildcard() ? plan::Address{"127.0.0.1", address.port} : address;
}

Result<plan::Node> parse_monitoring_url(std::string text) {
  plan::Node node{.monitor_tls = text.starts_with("https://")};
  if (node.monitor_tls || text.starts_with("http://")) text.erase(0, text.find("//") + 2);
  text = text.substr(0, text.find('?'));
  const auto host = text.substr(0, text.find('/'));
  node.monitor_path = text.substr(host.size());
  if (node.monitor_path.ends_with('/')) node.monitor_path.pop_back();
  const bool has_port = host.contains(':') && !host.ends_with(']');
  node.monitor =
      TRY(plan::parse_address(has_port ? host : fmt::format("{}:{}", host, kMonitorPort)));
  node.monitor = dialable(node.monitor);
  return node;
}

// A TLS port answers plain HTTP with status 400. Source: Go net/http/server.go
bool answers_plain_http(const plan::Address& address) {
  net::HttpClient client({.host = address.host, .port = address.port, .max_response_bytes = 65536});
  const auto status = client.request({.path = "/", .timeout = kPortProbeTimeout}).status;
  return status != 0 && status != 400;
}

Error missing_tls_error(const plan::Address& address) {
  return {ErrorCode::io, "the port does not use TLS; pass http://" + address.text()};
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
  if (!node.monitor_tls && response.body.contains("HTTPS server"))
    return {ErrorCode::io, "the port uses TLS; pass https://" + address.text()};
  if (node.monitor_tls && answers_plain_http(address)) return missing_tls_error(address);
  return {ErrorCode::io,
          fmt::format("not a NATS monitoring endpoint: {}; pass the server's `http` address with "
                      "its `http_base_path`, by default {}",
                      error,
                      usual)};
}

Result<DiscoveredServer> inspect_monitoring(const plan::Node& node, const Access& access) {
  auto server = TRY(query_monitoring(node, access));
  server.installation = TRY(platform::inspect_local_server(node.monitor));
  return server;
}

// Returns the URLs' addresses by the ID of the server that responds there.
std::map<std::string, plan::Address> addresses_by_server_id(const std::vector<std::string>& urls) {
  std::map<std::string, plan::Address> addresses;
  for (const auto& text : urls) {
    const auto address = address_in(text);
    if (const auto id = address ? server_id_at(*address) : ""; !id.empty())
      addresses.emplace(id, *address);
  }
  return addresses;
}

// Finds the process and the host of a server that has responded through the system account. `entry`
// is the address of the URL that leads to it, if any.
Result<platform::Installation> locate(const DiscoveredServer& server, const plan::Address& entry) {
  const auto& varz = server.varz;
  const auto host = server.peer_address.empty() ? entry.host : server.peer_address;
  const auto on_host = [&](const plan::Address& bound) {
    return bound.is_wildcard() ? plan::Address{host, bound.port} : bound;
  };
  const auto client = on_host({varz.host, varz.port});
  // The route port comes first: lame duck mode leaves it open, and it is not an advertised address.
  for (const auto& address : {on_host({varz.cluster.addr, varz.cluster.cluster_port}), client}) {
    auto local = address ? TRY(platform::inspect_local_server(address)) : platform::Installation();
    if (!local.command.empty()) return local;
  }

  platform::Installation installation{.host = host};
  // Behind NAT, a load balancer or a forwarded port, the URL may be the only way to the server.
  if (!entry || entry == client || server_id_at(client) == varz.server_id) return installation;
  if (auto local = TRY(platform::inspect_local_server(entry));
      local.binary.filename().string().starts_with("nats-"))
    return local;
  installation.published[varz.port] = entry;
  return installation;
}

// Removes leaf nodes and hubs that the system account reaches but whose cluster no URL refers to.
void keep_named_clusters(std::vector<DiscoveredServer>& servers,
                         const std::map<std::string, plan::Address>& entries) {
  std::vector<nats::Varz> named;
  for (const auto& server : servers) {
    if (entries.contains(server.varz.server_id)) named.push_back(server.varz);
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
  return dialable({url->host, url->port == 0 ? nats::kDefaultClientPort : url->port});
}

std::string server_id_at(const plan::Address& address) {
  const auto info = net::fetch_server_info(address, kPortProbeTimeout);
  return info ? info->server_id : "";
}

Result<DiscoveredServer> inspect_monitoring_url(const std::string& url, const Access& access) {
  auto parsed = parse_monitoring_url(url);
  if (!parsed) return std::move(parsed).error().in(url);

  auto& node = *parsed;
  auto server = query_monitoring(node, access);
  // The URL may be that of an endpoint, such as /varz.
  if (!server && !node.monitor_path.empty()) {
    node.monitor_path.erase(node.monitor_path.rfind('/'));
    server = query_monitoring(node, access);
  }
  if (server) {
    server->installation = TRY(platform::inspect_local_server(node.monitor));
    return server;
  }

  // For a local server, the config provides the scheme and path that the URL may be missing.
  const auto installation = TRY(platform::inspect_local_server(node.monitor));
  if (!installation.command.empty()) {
    auto local = find_server_at({node.monitor}, installation, access, Trust::unconfirmed);
    if (local) local->installation = installation;
    // An operator who asks for TLS must not silently get a plan without it.
    if (local && local->monitor && (local->monitor_tls || !node.monitor_tls)) return local;
  }
  return explain_no_monitoring(node, server.error().what).in(node.monitor.text());
}

Result<std::vector<DiscoveredServer>> inspect_through_system_account(
    const std::vector<std::string>& urls, const Access& access) {
  constexpr std::size_t kMaxServers = 10'000;  // in practice, the timeout ends the request
  cluster::SystemAccount account({.servers = urls, .auth = access.auth});
  if (auto verified = account.verify(); !verified) {
    const auto address = address_in(urls.front());
    if (verified.error().code != ErrorCode::timeout || !address || !answers_plain_http(*address))
      return std::move(verified).error();
    return Error(ErrorCode::io,
                 fmt::format("{}: port {} is an HTTP port, not a client port; pass http://{}",
                             urls.front(),
                             address->port,
                             address->text()));
  }

  std::vector<DiscoveredServer> result;
  for (const auto& response : TRY(account.request_all("VARZ", base::Json::object(), kMaxServers))) {
    auto server = query_system_account(account, response.server.name);
    if (!server) return std::move(server).error().in(response.server.name);
    result.push_back(*std::move(server));
  }

  auto entries = addresses_by_server_id(urls);
  // A server that expects the TLS handshake first does not identify itself before it.
  if (const auto only = address_in(urls.front()); only && entries.empty() && urls.size() == 1)
    entries.emplace(TRY(account.connected_server()), *only);
  keep_named_clusters(result, entries);
  set_peer_addresses(result);
  for (auto& server : result)
    server.installation = TRY(locate(server, entries[server.varz.server_id]));
  return result;
}

std::optional<DiscoveredServer> find_monitoring(
    const plan::Address& address,
    const std::vector<DiscoveredServer>& known,
    const Access& access,
    const std::function<bool(const nats::Varz&)>& matches) {
  if (auto local = find_local_server(address, access, Trust::unconfirmed);
      local && matches(local->varz))
    return *std::move(local);

  std::set<std::tuple<int, bool, std::string>> places;
  for (const auto& server : known) {
    if (server.monitor)
      places.emplace(server.monitor.port, server.monitor_tls, server.monitor_path);
  }
  if (std::ranges::none_of(places, [](auto& place) { return std::get<0>(place) == kMonitorPort; }))
    places.emplace(kMonitorPort, false, "");

  std::vector<std::string> hosts = {address.host};
  // Monitoring is often bound to loopback, and another user's process does not reveal its ports.
  if (!address.is_loopback() && net::is_own_host(address.host))
    hosts.insert(hosts.end(), {"127.0.0.1", "::1"});
  for (const auto& host : hosts) {
    for (const auto& [port, has_tls, path] : places) {
      auto server = inspect_monitoring(
          {.monitor = {host, port}, .monitor_tls = has_tls, .monitor_path = path}, access);
      if (server && matches(server->varz)) return *std::move(server);
    }
  }
  return std::nullopt;
}

}  // namespace discover
