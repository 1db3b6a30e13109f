// SPDX-License-Identifier: Apache-2.0
#include "cluster/silent_routes.h"

#include <algorithm>
#include <string_view>
#include <unordered_map>

namespace cluster {

namespace {

using RoutesByPeer = std::unordered_map<std::string_view, const nats::RoutePeer*>;

struct RouteEnd {
  const Sample* server;
  // The earlier state of the routes that have not reconnected since.
  RoutesByPeer earlier;
};

RouteEnd make_route_end(const Sample& sample) {
  RoutesByPeer all;
  for (const auto& route : sample.earlier_routes->routez.peers)
    all[route.remote_id] = &route;
  RouteEnd end{&sample, {}};
  for (const auto& route : sample.routez->peers) {
    const auto at = all.find(route.remote_id);
    if (at != all.end() && at->second->newest == route.newest &&
        at->second->connections == route.connections)
      end.earlier.insert(*at);
  }
  return end;
}

}  // namespace

std::vector<SilentRoute> find_silent_routes(const Snapshot& now, base::nanoseconds duration) {
  std::unordered_map<std::string_view, RouteEnd> ends;  // by server ID
  for (const auto& [node, sample] : now.nodes) {
    if (sample.varz && sample.routez && sample.earlier_routes)
      ends.emplace(sample.varz->server_id, make_route_end(sample));
  }

  std::vector<SilentRoute> silent;
  for (const auto& [node, receiver] : now.nodes) {
    if (!receiver.varz || !receiver.routez || !receiver.earlier_routes) continue;
    const auto& id = receiver.varz->server_id;
    const auto& earlier = ends.at(id).earlier;
    for (const auto& route : receiver.routez->peers) {
      const auto before = earlier.find(route.remote_id);
      const auto other = ends.find(route.remote_id);
      if (before == earlier.end() || before->second->in_msgs != route.in_msgs ||
          other == ends.end() || !other->second.earlier.contains(id))
        continue;
      const auto& sender = *other->second.server;
      const auto& sent = *other->second.earlier.at(id);
      const auto since = std::max(sender.earlier_routes->taken, receiver.earlier_routes->taken);
      if (sent.out_msgs > route.in_msgs && sent.connections == route.connections &&
          std::max(receiver.taken, since) - since >= duration)
        silent.push_back({sender.node, node});
    }
  }
  return silent;
}

}  // namespace cluster
