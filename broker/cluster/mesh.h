// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/account.h"
#include "broker/cluster/cluster_name.h"
#include "broker/cluster/route_table.h"
#include "broker/cluster/settings.h"
#include "broker/dispatch/dispatcher.h"
#include "broker/dispatch/worker.h"
#include "broker/net/socket.h"
#include "broker/net/tls_context.h"
#include "broker/sessions/close_reason.h"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

// State shared by all route sessions of a server.
namespace broker {

// References to the server's components. They must outlive the cluster.
struct ServerContext {
  Workers& workers;
  Dispatcher& dispatcher;
  AccountTable& accounts;
  std::atomic<std::uint64_t>& ids;  // shared counter of route and client IDs
};

// This server's INFO fields. Populated from the server options.
struct ClusterIdentity {
  std::string server_id = {};
  std::string server_name = {};
  std::string version = {};
  bool headers = true;
  std::int64_t max_payload = nats::kMaxPayloadBytes;
  std::size_t max_control_line = nats::kMaxControlLineBytes;
  std::size_t max_pending = nats::kMaxPendingBytes;
  std::vector<std::string> client_urls = {};     // client listeners, "host:port"
  std::vector<std::string> websocket_urls = {};  // WebSocket listeners, "host:port"
  std::vector<std::string> leafnode_urls = {};   // leaf node listeners, "host:port"
};

// Target and purpose of a dialed connection.
struct RouteTarget {
  nats::Url url = {};
  bool configured = false;     // false: learned by gossip
  std::string server_id = {};  // set to complete the pool to this server; empty: any server
  std::string account = {};    // account of a dedicated route; empty: pooled route
};

// Describes a route that has closed, and why it closed.
struct ClosedRoute {
  enum class Cause {
    lost,       // may be dialed again
    self,       // connected to this server itself
    duplicate,  // another connection to the same server exists
  };

  Cause cause = Cause::lost;
  std::optional<RouteTarget> dialed = {};
  std::optional<Peer> peer = {};  // empty: the route was never registered
  bool server_left = false;       // this was the last pooled connection to that server
  base::nanoseconds lived{0};     // from creation to close
};

// Callbacks for gateways (broker/gateway), which track each remote cluster as a whole. Called on
// any worker's thread.
struct GatewayHooks {
  std::string url = {};                          // address of this server's gateway listener
  std::function<void(const Peer&)> joined = {};  // first connection to a server of this cluster
  std::function<void(const Peer&)> left = {};    // last connection to it closed
  std::function<void(const Peer&)> opened = {};  // any pooled connection to it opened
  std::function<void(const Peer&)> closed = {};  // any connection to it closed
  std::function<void(const nats::ServerInfo&)> gossip_received =
      {};  // INFO about a remote cluster received
};

// State shared by all of a server's routes. Thread-safe after set_hooks(), unless noted otherwise.
class Mesh {
 public:
  Mesh(ServerContext context, ClusterIdentity identity, ClusterSettings settings);

  // Callbacks for route events. They must be set before the first route connects and may run on any
  // worker thread.
  struct Hooks {
    std::function<void()> changed;                  // cluster name, peers or their addresses
    std::function<void(const ClosedRoute&)> ended;  // a route has closed
    std::function<void(const nats::ServerInfo&)>
        gossip_received;  // gossip about an unconnected server
    // Called when the route pool to the target server is missing connections.
    std::function<void(const RouteTarget&)> incomplete;
  };

  void set_hooks(Hooks hooks) { hooks_ = std::move(hooks); }

  // Must be called before the first route connects. The callbacks are null if no gateways are
  // configured.
  void set_gateways(GatewayHooks hooks) { gateways_ = std::move(hooks); }

  const GatewayHooks& gateways() const { return gateways_; }

  const ServerContext& context() const { return context_; }

  const ClusterIdentity& identity() const { return identity_; }

  std::shared_ptr<const ClusterSettings> settings() const;
  void set_settings(ClusterSettings settings);

  // TLS context of new routes; null: no TLS.
  std::shared_ptr<const TlsContext> tls() const;
  void set_tls(std::shared_ptr<const TlsContext> context);

  // Returns the configured pool plus the accounts that `server_id` has moved to dedicated routes.
  // With an empty ID, returns the configured pool.
  std::shared_ptr<const RoutePool> pool(std::string_view server_id = {}) const;

  // Returns the slots in the route pool to `server_id` that have no connection yet.
  std::vector<PoolSlot> missing(std::string_view server_id) const {
    return table_.missing(server_id, *pool(server_id));
  }

  // Returns null if there is no such account. In operator mode, creates an account that has not
  // been used on this server yet.
  Account* account(std::string_view name) const;

  void set_address(const Address& listening);  // address that the listener is bound to
  Address address() const;

  RouteTable& table() { return table_; }

  const RouteTable& table() const { return table_; }

  std::string name() const { return name_.text(); }

  bool has_dynamic_name() const { return name_.is_dynamic(); }

  // Applies the configured cluster name after a reload. Existing routes stay open.
  void rename(const std::string& configured);

  nats::ServerInfo info() const;  // INFO for routes

  // Returns the CONNECT options for a server to dial. Credentials come from a configured URL; for
  // an implicit route, from the cluster block. Source: nats-server server/route.go
  // (sendRouteConnect, processImplicitRoute)
  nats::RouteConnect connect(const RouteTarget& target) const;

  // Compares the cluster name with a peer's. If the peer's name is adopted, closes every route
  // except those to `server_id`, so that the other servers reconnect and learn the new name.
  ClusterName::Verdict reconcile_name(std::string_view remote_name,
                                      bool dynamic,
                                      std::string_view server_id);

  // Notifies every connected peer of lame duck mode, once. Peers that connect later receive a
  // normal INFO.
  // Source: nats-server server/server.go (sendLDMToRoutes)
  void enter_lame_duck();

  bool is_lame_duck() const { return lame_duck_; }

  // Sends a protocol line to a peer. Thread-safe.
  void send_line(const Peer& peer, std::string line) const;
  void close(const Peer& peer, CloseReason reason) const;

  // Applies new settings to existing routes; call after set_settings(). Closes connections that no
  // longer have a slot in the pool and updates the others.
  void update_routes(const std::shared_ptr<const ClusterSettings>& before);

  void notify_changed() const { hooks_.changed(); }

  void notify_closed(const ClosedRoute& end) const { hooks_.ended(end); }

  void notify_incomplete_pool(const RouteTarget& target) const { hooks_.incomplete(target); }

  void notify_gossip(const nats::ServerInfo& info) const { hooks_.gossip_received(info); }

 private:
  const ServerContext context_;
  const ClusterIdentity identity_;
  ClusterName name_;
  RouteTable table_;
  Hooks hooks_;
  GatewayHooks gateways_;
  std::atomic<bool> lame_duck_{false};
  mutable std::mutex mutex_;
  std::shared_ptr<const ClusterSettings> settings_;  // guarded by mutex_
  std::shared_ptr<const TlsContext> tls_;            // guarded by mutex_
  Address address_;                                  // guarded by mutex_
};

}  // namespace broker
