// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/cluster/mesh.h"

#include <map>
#include <memory>
#include <string>

// Connects to configured and implicit routes.
//
// A configured route is dialed every second until it connects, and again after a disconnect. An
// implicit route (learned by gossip) is dialed once, plus connect_retries retries. Reconnects are
// delayed with random jitter, so that two servers that dial each other do not stay synchronized.
// Source: nats-server server/route.go (connectToRoute, reConnectToRoute)
//
// Gossip about a configured server triggers its pending dial immediately. nats-server waits for its
// timer instead: for up to a second, messages published on one server do not reach subscribers on
// the other.
//
// Pool connections are opened one after another, each after the previous one was accepted, so that
// a wrong password is rejected only once. If two servers dial each other, the one with the lower ID
// completes the pool, and the other checks the pool again after a second.
//
// Loop thread only; other threads use Worker::post().
namespace broker {

class RouteConnector {
 public:
  RouteConnector(Worker& worker, Mesh& mesh);
  ~RouteConnector();

  void start();  // dials all configured routes
  void stop();   // cancels all attempts

  void on_gossip(const nats::ServerInfo& info);

  // Dials the target server again if the route pool to that server is missing a connection.
  void complete(const RouteTarget& target);
  void on_route_closed(const ClosedRoute& closed);

  // Applies the reloaded route list: dials new routes, and disconnects and stops dialing removed
  // ones.
  void reload(const ClusterSettings& before);

 private:
  class Route;

  void solicit(const RouteTarget& target, base::nanoseconds after, bool reconnect);
  void on_route_lost(const ClosedRoute& closed);
  bool is_own_address(const nats::Url& url) const;
  base::nanoseconds jitter();

  Worker& worker_;
  Mesh& mesh_;
  std::map<std::string, std::unique_ptr<Route>> pending_;  // routes being dialed, by host:port
  bool stopped_ = false;
};

}  // namespace broker
