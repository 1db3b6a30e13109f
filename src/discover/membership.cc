// SPDX-License-Identifier: Apache-2.0
#include "discover/membership.h"

#include "base/first_few.h"
#include "base/text.h"
#include "discover/server_address.h"
#include "nats/url.h"
#include "plan/temp_node.h"
#include "platform/platform.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include <fmt/format.h>

namespace discover {

namespace {

const std::vector<nats::RoutePeer>& route_peers(const DiscoveredServer& server) {
  static const std::vector<nats::RoutePeer> none;
  return server.routez ? server.routez->peers : none;
}

bool is_linked_to(const DiscoveredServer& one, const DiscoveredServer& other) {
  const auto& cluster = other.varz.cluster.name;
  const auto is_other = [&](const nats::RoutePeer& peer) {
    return peer.remote_id == other.varz.server_id;
  };
  const auto is_its_cluster = [&](const base::Json& gateway) {
    return gateway["name"].text() == cluster;
  };
  // /varz does not identify leaf node peers, so assume that any two servers with leaf nodes are
  // connected.
  const auto has_leaf_nodes = [](const nats::Varz& varz) {
    return varz.leafnodes.value_or(0) > 0 || !varz.leaf.fields().empty();
  };

  return one.varz.server_id == other.varz.server_id ||
         std::ranges::any_of(route_peers(one), is_other) ||
         std::ranges::any_of(one.varz.gateway["gateways"].items(), is_its_cluster) ||
         (has_leaf_nodes(one.varz) && has_leaf_nodes(other.varz));
}

bool has_lost_routes_to(const DiscoveredServer& one, const DiscoveredServer& other) {
  const auto& cluster = other.varz.cluster.name;
  return route_peers(one).empty() && !cluster.empty() && one.varz.cluster.name == cluster;
}

bool has_route_url_with_port(const DiscoveredServer& server, int port) {
  return std::ranges::any_of(server.varz.cluster.urls, [&](const std::string& url) {
    return url.ends_with(fmt::format(":{}", port));
  });
}

using UsersByPlace = std::map<std::string, std::set<std::string>>;

// Counts, for each user, the hosts or addresses that no other user shares.
std::map<std::string, int> count_sole_users(const UsersByPlace& places) {
  std::map<std::string, int> counts;
  for (const auto& [place, users] : places) {
    if (users.size() == 1) ++counts[*users.begin()];
  }
  return counts;
}

// Also accepts the ssh hostname as the host in `address`.
bool listens_at(const platform::Candidate& candidate, plan::Address address) {
  const auto& place = candidate.installation;
  if (address.host == place.executor.host_name()) address.host = place.host;
  return std::ranges::contains(candidate.listens, address);
}

using ServerGroup = std::vector<const DiscoveredServer*>;

std::vector<ServerGroup> connected_groups(const std::vector<DiscoveredServer>& servers) {
  std::vector<ServerGroup> groups;
  for (const auto& server : servers) {
    ServerGroup joined;
    const auto is_connected = [&](const DiscoveredServer* member) {
      return is_linked_to(server, *member) || is_linked_to(*member, server) ||
             has_lost_routes_to(server, *member) || has_lost_routes_to(*member, server);
    };
    for (auto& group : groups) {
      if (std::ranges::none_of(group, is_connected)) continue;
      joined.insert(joined.end(), group.begin(), group.end());
      group.clear();
    }
    std::erase(groups, ServerGroup());
    joined.push_back(&server);
    groups.push_back(std::move(joined));
  }
  return groups;
}

}  // namespace

void set_peer_addresses(std::vector<DiscoveredServer>& servers) {
  for (auto& server : servers) {
    for (const auto& other : servers) {
      for (const auto& peer : route_peers(other)) {
        if (peer.remote_id == server.varz.server_id && server.peer_address.empty())
          server.peer_address = peer.ip;
      }
    }
  }
}

std::vector<nats::RoutePeer> missing_peers(const std::vector<DiscoveredServer>& servers) {
  std::set<std::string> known;
  for (const auto& server : servers)
    known.insert(server.varz.server_id);
  std::vector<nats::RoutePeer> missing;
  for (const auto& server : servers) {
    for (const auto& peer : route_peers(server)) {
      if (!known.insert(peer.remote_id).second) continue;
      missing.push_back(peer);
      // Before 2.10, a route does not tell the name of its server.
      const auto& find_temp = server.installation.find_temp_pod_address;
      if (!peer.remote_name && find_temp && !peer.ip.empty() && find_temp() == peer.ip)
        missing.back().remote_name = plan::kTempNodeName;
    }
  }
  return missing;
}

std::set<std::string> server_users(const std::vector<platform::Candidate>& candidates,
                                   const std::vector<DiscoveredServer>& members,
                                   const std::vector<plan::Address>& named) {
  UsersByPlace all_by_host;
  UsersByPlace evident;  // by host or address
  for (const auto& candidate : candidates) {
    const auto& place = candidate.installation;
    all_by_host[place.executor.host].insert(place.user);
    if (place.is_service || place.user.empty()) evident[place.executor.host].insert(place.user);
    for (const auto& address : named) {
      if (listens_at(candidate, address)) evident[address.text()].insert(place.user);
    }
  }

  std::set<std::string> users;
  for (const auto& member : members) {
    if (!member.installation.command.empty()) users.insert(member.installation.user);
  }

  const bool has_evidence = !users.empty() || !evident.empty();
  const auto counts = count_sole_users(has_evidence ? evident : all_by_host);
  int most = 0;
  for (const auto& [user, count] : counts)
    most = std::max(most, count);
  for (const auto& [user, count] : counts) {
    if (has_evidence || count == most) users.insert(user);
  }
  users.emplace();
  return users;
}

bool is_unrelated(const DiscoveredServer& server, const std::vector<DiscoveredServer>& servers) {
  const auto& place = server.installation;
  if (!platform::traits_of(place.executor).is_behind_ssh) return false;  // named explicitly

  const auto is_confirmed = [&](const DiscoveredServer& one) {
    return std::ranges::any_of(servers, [&](const DiscoveredServer& other) {
      return other.varz.server_id != one.varz.server_id && is_linked_to(other, one);
    });
  };
  if (is_confirmed(server)) return false;

  bool has_neighbor = false;
  for (const auto& other : servers) {
    if (other.varz.server_id == server.varz.server_id) continue;
    const bool is_expected = has_route_url_with_port(other, server.varz.cluster.cluster_port) ||
                             (place.user == other.installation.user &&
                              has_route_url_with_port(server, other.varz.cluster.cluster_port));
    if (has_lost_routes_to(server, other) && is_expected) return false;
    has_neighbor = has_neighbor ||
                   (other.installation.executor.host == place.executor.host && is_confirmed(other));
  }
  return has_neighbor;
}

base::Result<void> check_connected(const std::vector<DiscoveredServer>& servers) {
  constexpr std::size_t kMaxNames = 3;
  const auto groups = connected_groups(servers);
  if (groups.size() <= 1) return {};

  std::vector<std::string> texts;
  for (const auto& group : groups) {
    std::set<std::string> names;
    for (const auto* server : group) {
      const auto& varz = server->varz;
      names.insert(varz.server_name == varz.server_id ? client_address(*server).text()
                                                      : varz.server_name);
    }
    const auto& cluster = group.front()->varz.cluster.name;
    texts.push_back(fmt::format("{} ({})",
                                cluster.empty() ? "no cluster" : cluster,
                                base::first_few({names.begin(), names.end()}, kMaxNames)));
  }

  return base::Error(base::ErrorCode::invalid,
                     fmt::format("the servers do not form a single cluster: {}; specify only the "
                                 "servers of one cluster, or the monitoring URL of one server",
                                 base::first_few(texts, kMaxNames)));
}

std::vector<plan::Address> vacant_routes(const std::vector<const DiscoveredServer*>& servers) {
  const auto is_remote_ip = [](const plan::Address& address) {
    return address.host.find_first_not_of("0123456789.") == std::string::npos &&
           !address.is_loopback() && !address.is_wildcard();
  };
  const auto may_lead_to = [&](const plan::Address& route, const DiscoveredServer* server) {
    // A container may publish its route port under another number.
    const auto own = route_address(*server);
    if (!own || !server->installation.published.empty()) return true;
    return route.port == own.port && (!is_remote_ip(route) || !is_remote_ip(own) ||
                                      route.host == own.host || route.host == server->peer_address);
  };

  std::vector<plan::Address> vacant;
  for (const auto* server : servers) {
    for (const auto& text : server->varz.cluster.urls) {
      const auto url = nats::Url::parse("nats://" + text);
      if (!url) continue;
      plan::Address route{url->host, url->port};
      if (std::ranges::any_of(servers, [&](auto* other) { return may_lead_to(route, other); }))
        continue;
      // All other ways to write the host of a server are equivalent.
      if (!is_remote_ip(route)) route.host.clear();
      if (!std::ranges::contains(vacant, route)) vacant.push_back(route);
    }
  }
  return vacant;
}

}  // namespace discover
