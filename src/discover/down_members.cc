// SPDX-License-Identifier: Apache-2.0
#include "discover/down_members.h"

#include "cluster/offline_peers.h"
#include "discover/server_address.h"
#include "platform/platform.h"
#include "platform/runbook.h"

#include <algorithm>

namespace discover {

namespace {

bool is_route_to(const plan::Address& route, const DiscoveredServer& server) {
  const auto& place = server.installation;
  const auto& ssh = place.executor.host;
  const std::vector names = {server.peer_address,
                             server.varz.cluster.addr,
                             server.varz.server_name,
                             place.host,
                             place.address,
                             ssh.substr(ssh.find('@') + 1)};
  const auto first_label = route.host.substr(0, route.host.find('.'));
  return route.port == server.varz.cluster.cluster_port &&
         (std::ranges::contains(names, route.host) || std::ranges::contains(names, first_label) ||
          route.host == "localhost");
}

// Guesses a server name by analogy: if Pod nats-0 runs eu-nats-0, then nats-1 runs eu-nats-1.
std::string guess_server_name(const DiscoveredServer& model, const plan::ExecutorSpec& executor) {
  const auto place_of = [](const plan::ExecutorSpec& spec) {
    return platform::traits_of(spec).uses_images ? platform::service_name({.executor = spec})
                                                 : spec.host.substr(spec.host.find('@') + 1);
  };
  auto name = model.varz.server_name;
  const auto part = place_of(model.installation.executor);
  const auto at = name.find(part);
  return at == std::string::npos ? place_of(executor)
                                 : name.replace(at, part.size(), place_of(executor));
}

std::vector<plan::Address> configured_routes(const std::vector<DiscoveredServer>& servers) {
  std::vector<plan::Address> routes;
  for (const auto& server : servers) {
    if (is_temp_node(server)) continue;
    for (const auto& url : server.varz.cluster.urls) {
      const auto route = plan::parse_address(url);
      if (route && !std::ranges::contains(routes, *route)) routes.push_back(*route);
    }
  }
  return routes;
}

bool may_all_be_recovering(const std::vector<DiscoveredServer>& servers) {
  return std::ranges::all_of(servers, may_be_recovering, &DiscoveredServer::varz);
}

}  // namespace

std::vector<std::string> absent_meta_peers(const std::vector<DiscoveredServer>& servers) {
  std::vector<std::string> absent;
  for (const auto& server : servers) {
    // With gateways or leaf nodes, the meta group may extend beyond the servers that were searched.
    if (!server.varz.gateway.fields().empty() || server.varz.leafnodes.value_or(0) > 0 ||
        server.varz.leaf.find("remotes"))
      return {};
    const auto& meta = server.varz.jetstream["meta"];
    if (meta["leader"].text() != server.varz.server_name) continue;
    for (const auto& peer : meta["replicas"].items()) {
      const cluster::MetaPeer listed{
          .peer = {.name = peer["name"].text(), .peer = peer["peer"].text()}, .domain = {}};
      absent.push_back(listed.label());
    }
  }

  // The name of a server that is down may have been guessed.
  std::size_t unmatched = 0;
  for (const auto& server : servers) {
    const auto is_server = [&](const auto& peer) {
      return cluster::is_same_peer(peer, server.varz.server_name);
    };
    if (std::erase_if(absent, is_server) == 0 && server.installation.is_down) ++unmatched;
  }
  return absent.size() > unmatched ? absent : std::vector<std::string>();
}

std::vector<plan::Address> unused_routes(const std::vector<DiscoveredServer>& servers) {
  const auto routes = configured_routes(servers);
  auto unused = routes;
  for (const auto& server : servers) {
    const auto leads_here = [&](const plan::Address& route) { return is_route_to(route, server); };
    const bool is_named = std::ranges::any_of(routes, leads_here);
    const int port = server.varz.cluster.cluster_port;
    const bool is_port_guessed = server.is_reported_only && server.installation.command.empty();
    std::erase_if(unused, [&](const plan::Address& route) {
      return is_named ? leads_here(route) : route.port == port || is_port_guessed;
    });
  }
  return unused;
}

bool is_removed_from_configs(const plan::Address& route,
                             const std::vector<DiscoveredServer>& servers) {
  return std::ranges::all_of(servers, [&](const DiscoveredServer& server) {
    const auto loaded = configured_routes({server});
    if (!std::ranges::contains(loaded, route)) return true;
    if (!server.server_config) return false;
    std::vector<plan::Address> on_disk;
    for (const auto& url : server.server_config->routes())
      on_disk.push_back({url.host, url.port});
    // Without any route in common, natsctl may read the config differently from the server.
    return !std::ranges::contains(on_disk, route) &&
           std::ranges::find_first_of(on_disk, loaded) != on_disk.end();
  });
}

bool may_be_recovering(const nats::Varz& varz) {
  return varz.jetstream["config"].is_object() && varz.routes.value_or(0) == 0 &&
         varz.total_connections.value_or(0) == 0;
}

bool is_unrouted_member(const nats::Varz& candidate, const std::vector<DiscoveredServer>& servers) {
  const auto is_candidate = [&](const DiscoveredServer& server) {
    return server.varz.server_name == candidate.server_name;
  };
  const auto is_in_its_cluster = [&](const DiscoveredServer& server) {
    return server.varz.cluster.name == candidate.cluster.name;
  };
  if (std::ranges::any_of(servers, is_candidate) ||
      std::ranges::none_of(servers, is_in_its_cluster) ||
      !(may_be_recovering(candidate) || may_all_be_recovering(servers)))
    return false;
  return std::ranges::count(configured_routes(servers),
                            candidate.cluster.cluster_port,
                            &plan::Address::port) > 0 ||
         std::ranges::contains(absent_meta_peers(servers), candidate.server_name);
}

bool is_peer_of_unmonitored(const nats::Varz& candidate,
                            const std::vector<DiscoveredServer>& servers) {
  const auto refers_to = [](const nats::Varz& one, const nats::Varz& other) {
    const auto has_its_port = [&](const std::string& url) {
      return url.ends_with(":" + std::to_string(other.cluster.cluster_port));
    };
    return std::ranges::any_of(one.cluster.urls, has_its_port) ||
           std::ranges::find_first_of(one.connect_urls, other.connect_urls) !=
               one.connect_urls.end();
  };
  const auto is_candidate = [&](const DiscoveredServer& server) {
    return server.varz.server_id == candidate.server_id;
  };
  return std::ranges::none_of(servers, is_candidate) &&
         std::ranges::any_of(servers, [&](const DiscoveredServer& server) {
           return server.is_reported_only && server.varz.cluster.name == candidate.cluster.name &&
                  (refers_to(server.varz, candidate) || refers_to(candidate, server.varz));
         });
}

std::vector<plan::Address> routes_to_search(const std::vector<DiscoveredServer>& servers) {
  if (std::ranges::none_of(servers, [](const DiscoveredServer& server) {
        return server.varz.jetstream["config"].is_object();
      }))
    return {};
  if (auto unused = unused_routes(servers); !unused.empty()) return unused;
  const bool is_incomplete = may_all_be_recovering(servers) || !absent_meta_peers(servers).empty();
  return is_incomplete ? configured_routes(servers) : std::vector<plan::Address>();
}

std::optional<DiscoveredServer> describe_down_member(
    const platform::Installation& installation,
    const std::optional<config::ServerConfig>& config,
    const DiscoveredServer& model) {
  DiscoveredServer server{.monitor = {},
                          .varz = {},
                          .installation = installation,
                          .server_config = config,
                          .monitor_tls = model.monitor_tls,
                          .monitor_path = model.monitor_path};
  server.installation.is_down = true;

  auto& varz = server.varz;
  const auto name = guess_server_name(model, installation.executor);
  varz.server_id = "down:" + name;
  varz.server_name = model.varz.server_name == model.varz.server_id ? varz.server_id : name;
  varz.version = model.varz.version;
  varz.port = model.varz.port;
  varz.cluster = {.name = model.varz.cluster.name, .cluster_port = model.varz.cluster.cluster_port};
  nats::HostPort monitor{"", model.monitor_tls ? model.varz.https_port : model.varz.http_port};

  if (config) {
    const auto clients = config->address(config::Listener::clients);
    const auto routes = config->address(config::Listener::cluster);
    const auto cluster = config->cluster_name();
    if (routes.port == 0 || (!cluster.empty() && cluster != varz.cluster.name)) return std::nullopt;
    varz.server_name = config->name().empty() ? varz.server_id : config->name();
    varz.tags = config->tags();
    varz.host = clients.host;
    varz.port = clients.port;
    varz.cluster.addr = routes.host;
    varz.cluster.cluster_port = routes.port;
    server.monitor_tls = config->https_address().port > 0;
    monitor = server.monitor_tls ? config->https_address() : config->http_address();
  }

  if (monitor.port > 0) server.monitor = reachable_address(monitor.host, monitor.port, server);
  return server;
}

}  // namespace discover
