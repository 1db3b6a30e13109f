// SPDX-License-Identifier: Apache-2.0
#include "discover/server_address.h"

#include "base/workers.h"
#include "net/certificate.h"
#include "net/dialer.h"
#include "net/listeners.h"
#include "net/reachability.h"
#include "platform/platform.h"

#include <algorithm>
#include <map>
#include <set>

namespace discover {

namespace {

constexpr std::size_t kMaxConcurrentServers = 8;

bool is_same_address(const plan::Address& one, const plan::Address& other) {
  return one.port == other.port && net::is_same_host(one.host, other.host);
}

bool is_local_process(const DiscoveredServer& server) {
  const auto traits = platform::traits_of(server.installation.executor);
  return !server.installation.command.empty() && !traits.is_behind_ssh && !traits.uses_images;
}

// With client_advertise, /varz shows the advertised address instead of the listener.
// Source: nats-server server/server.go, setInfoHostPort.
void restore_client_listener(DiscoveredServer& server) {
  const auto& config = server.server_config;
  if (!config || !config->advertised(config::Listener::clients)) return;
  const auto listener = config->address(config::Listener::clients);
  if (listener.port <= 0) return;
  server.varz.host = listener.host;
  server.varz.port = listener.port;
}

// An address that several servers report identifies none of them. It is a load balancer's, or has a
// name that each host resolves to itself, such as fly-local-6pn.
void replace_shared_hosts(std::vector<DiscoveredServer>& servers) {
  std::map<std::string, int> users;
  for (const auto& server : servers) {
    const auto& varz = server.varz;
    ++users[plan::Address{varz.host, varz.port}.text()];
    ++users[plan::Address{varz.cluster.addr, varz.cluster.cluster_port}.text()];
  }

  for (auto& server : servers) {
    const auto replace = [&](std::string& host, int port) {
      const plan::Address address{host, port};
      if (users.at(address.text()) < 2 || address.is_wildcard() || address.is_loopback()) return;
      const auto& listeners = server.installation.listeners;
      const auto listener = std::ranges::find(listeners, port, &plan::Address::port);
      host = listener == listeners.end() ? server.peer_address : listener->host;
    };
    replace(server.varz.host, server.varz.port);
    replace(server.varz.cluster.addr, server.varz.cluster.cluster_port);
  }
}

// The ssh hostname may be unreachable, both from here and from the host itself.
void avoid_unreachable_host_name(DiscoveredServer& server) {
  auto& place = server.installation;
  const plan::Node node{.client = client_address(server), .executor = place.executor};
  if (!platform::traits_of(place.executor).is_behind_ssh || node.client.host != place.host ||
      server.monitor.host == place.host || place.command.empty())
    return;
  platform::add_routes(node);
  if (!net::is_reachable(net::client_address(node)))
    place.host = server.peer_address.empty() ? "127.0.0.1" : server.peer_address;
}

bool uses_tls(const DiscoveredServer& server) {
  return server.varz.tls_required || server.monitor_tls ||
         (server.server_config && server.server_config->tls(config::Listener::clients));
}

// The names that a server's certificate may have.
struct CandidateNames {
  std::vector<std::string> required;  // it must have one of them, or of the next two
  std::vector<std::string> optional;
  std::string host;  // of the server's address
};

CandidateNames candidate_names(const plan::Node& node,
                               const std::optional<config::ServerConfig>& config,
                               const Access& access) {
  CandidateNames names{
      .required = {}, .optional = {}, .host = (node.client ? node.client : node.monitor).host};
  std::vector<std::string> own;
  for (const auto& [address, is_verified] : access.urls) {
    if (!address.has_host_name()) continue;
    (is_verified ? names.required : names.optional).push_back(address.host);
    if (is_verified &&
        (is_same_address(address, node.client) || is_same_address(address, node.monitor)))
      own.push_back(address.host);
  }
  if (!own.empty()) return {.required = own, .optional = {}, .host = {}};

  if (const auto advertised = config ? config->advertised(config::Listener::clients) : std::nullopt;
      advertised && plan::Address{advertised->host}.has_host_name())
    names.required.push_back(advertised->host);
  if (config) {
    names.optional.push_back(config->address(config::Listener::clients).host);
    for (const auto& route : config->routes())
      names.optional.push_back(route.host);
    std::erase_if(names.optional,
                  [](const auto& host) { return !plan::Address{host}.has_host_name(); });
  }
  // A Pod has a tunnel, which makes its certificate trustworthy without a further connection.
  if (platform::uses_pod_template(node)) names.optional.clear();
  return names;
}

}  // namespace

plan::Address reachable_address(const std::string& host, int port, const DiscoveredServer& server) {
  const auto& place = server.installation;
  std::string own;
  for (const auto& known :
       {place.host, server.monitor.host, server.peer_address, server.varz.host}) {
    if (own.empty() && !plan::Address{known}.is_wildcard()) own = known;
  }
  const auto on_own_host = [&](plan::Address address) {
    if (address.is_wildcard()) address.host = own;
    return address;
  };

  if (const auto at = place.published.find(port); at != place.published.end())
    return on_own_host(at->second);
  // Without its config, an advertised port is all that is known of the client port.
  for (const auto& [inside, outside] : place.published) {
    if (outside.port == port) return on_own_host(outside);
  }
  return place.address.empty() ? on_own_host({host, port}) : plan::Address{place.address, port};
}

plan::Address client_address(const DiscoveredServer& server) {
  return reachable_address(server.varz.host, server.varz.port, server);
}

plan::Address route_address(const DiscoveredServer& server) {
  const plan::Address bound{server.varz.cluster.addr, server.varz.cluster.cluster_port};
  if (bound.port <= 0) return {};
  auto address = reachable_address(bound.host, bound.port, server);
  // natsctl runs on the server's host, but a peer may not.
  if (is_local_process(server) && bound.is_wildcard() && address.is_loopback() &&
      !server.peer_address.empty() && !plan::Address{server.peer_address}.is_loopback())
    address.host = server.peer_address;
  address.host = peer_reachable_host(address.host, server);
  return address;
}

std::string peer_reachable_host(const std::string& host, const DiscoveredServer& server) {
  const auto& place = server.installation;
  const bool is_ssh_name = host == place.host && place.published.empty() &&
                           platform::traits_of(place.executor).is_behind_ssh;
  return is_ssh_name && !server.peer_address.empty() ? server.peer_address : host;
}

bool leads_to(const plan::Address& address, const DiscoveredServer& server) {
  const auto& place = server.installation;
  const auto& varz = server.varz;
  for (const auto& own : {client_address(server), route_address(server), server.monitor}) {
    if (own && is_same_address(address, own)) return true;
  }
  const auto is_its_host = [&](const std::string& host) {
    return net::is_same_host(address.host, host);
  };
  const bool is_on_its_host =
      is_its_host(place.host) || is_its_host(server.peer_address) ||
      (!place.executor.host.empty() && address.host == place.executor.host_name());
  return is_on_its_host &&
         std::set{varz.port, varz.cluster.cluster_port, server.monitor.port}.contains(address.port);
}

std::string choose_tls_name(const plan::Node& node,
                            const std::optional<config::ServerConfig>& config,
                            const Access& access) {
  if (!access.auth.tls_name.empty()) return {};
  const auto [required, optional, host] = candidate_names(node, config, access);
  if (required.empty() && optional.empty()) return {};
  if (host.empty() && required.size() == 1) return required.front();

  platform::add_routes(node);
  const auto served = node.client
                          ? net::served_client_tls(net::client_address(node))
                          : net::served_tls(net::with_host_zone(node.monitor, node.executor),
                                            net::Handshake::first);
  if (served) {
    for (const auto& names : {required, {host}, optional}) {
      for (const auto& name : names) {
        if (served->certificate.covers(name))
          return plan::Address{name}.has_host_name() ? name : "";
      }
    }
  }
  return required.empty() ? "" : required.front();
}

void settle_addresses(std::vector<DiscoveredServer>& servers, const Access& access) {
  const auto local = std::ranges::find_if(
      access.urls, [](const GivenUrl& url) { return net::is_own_host(url.address.host); });
  auto with_configs = access;
  for (auto& server : servers) {
    restore_client_listener(server);
    if (local != access.urls.end() && is_local_process(server))
      server.installation.host = local->address.host;
    with_configs.urls.push_back({{server.varz.host}, false});
    for (const auto& url : server.varz.cluster.urls) {
      if (const auto route = plan::parse_address(url)) with_configs.urls.push_back({*route, false});
    }
  }
  replace_shared_hosts(servers);

  const base::Workers workers(servers.size(), kMaxConcurrentServers, [&](std::size_t index) {
    auto& server = servers[index];
    if (!server.installation.is_down) avoid_unreachable_host_name(server);
    if (!uses_tls(server) && !access.auth.tls_required) return;
    const plan::Node node{.client = client_address(server),
                          .monitor = server.monitor,
                          .executor = server.installation.executor};
    server.tls_name = choose_tls_name(node, server.server_config, with_configs);
  });
}

}  // namespace discover
