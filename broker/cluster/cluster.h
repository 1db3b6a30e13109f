// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/cluster/gossip.h"
#include "broker/cluster/mesh.h"
#include "broker/cluster/route_connector.h"
#include "broker/cluster/route_session.h"
#include "broker/net/listener.h"

#include <functional>
#include <memory>
#include <string>
#include <vector>

// Routes to the other servers of this cluster: a full mesh with one connection, or one pool, per
// server.
//
//   Cluster cluster(context, identity, settings, [&] { notify_clients(cluster.state()); });
//   TRY(cluster.listen());    // before the workers start
//   cluster.start();          // starts dialing
//   ...
//   cluster.stop();           // stops dialing; before Workers::stop()
//
// Threads: listen(), start() and the destructor run on the server's thread while the workers are
// stopped; start() may also run while they are active. Everything else is thread-safe. `changed` is
// called on worker threads.
namespace broker {

// Cluster information that is sent to clients in INFO.
struct ClusterState {
  std::string name = {};
  std::vector<std::string> connect_urls = {};    // this server first; empty before the first route
  std::vector<std::string> websocket_urls = {};  // likewise
  std::vector<std::string> leafnode_urls = {};   // leaf node listeners of the other servers
  std::size_t remotes = 0;
};

class Cluster {
 public:
  Cluster(ServerContext context,
          ClusterIdentity identity,
          ClusterSettings settings,
          std::function<void()> changed);
  ~Cluster();  // REQUIRES: the workers are stopped

  base::Result<void> listen();
  void start();
  void stop();

  // Notifies every peer that this server is in lame duck mode.
  void enter_lame_duck() { mesh_.enter_lame_duck(); }

  // Applies a reloaded configuration: dials added routes, closes removed ones and updates the
  // others (see Mesh::update_routes). Changes of host and port are ignored.
  void reload(ClusterSettings settings);

  // Sets the TLS context of new routes. Existing routes keep theirs.
  void set_tls(std::shared_ptr<const TlsContext> context) { mesh_.set_tls(std::move(context)); }

  ClusterState state() const;

  // REQUIRES: start() has not been called yet.
  void set_gateways(GatewayHooks hooks) { mesh_.set_gateways(std::move(hooks)); }

  // Sends a protocol line to one peer.
  void send_line(const Peer& peer, std::string line) const {
    mesh_.send_line(peer, std::move(line));
  }

  void broadcast(const std::string& line) const;

  bool has_server(std::string_view name) const;  // excludes this server

  Address address() const { return mesh_.address(); }

  std::shared_ptr<const ClusterSettings> settings() const { return mesh_.settings(); }

  bool has_dynamic_name() const { return mesh_.has_dynamic_name(); }

  nats::ServerInfo info() const { return mesh_.info(); }

  std::string name() const { return mesh_.name(); }

  const RouteTable& routes() const { return mesh_.table(); }

 private:
  Mesh mesh_;
  Worker& control_worker_;  // runs the listener and the connector
  std::unique_ptr<RouteConnector> connector_;
  std::unique_ptr<Listener> listener_;
};

}  // namespace broker
