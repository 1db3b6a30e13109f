// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/cluster/mesh.h"
#include "broker/cluster/remote_interest.h"
#include "broker/cluster/route_interest_sender.h"
#include "broker/sessions/session.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Protocol session of one route.
//
// The accepting side sends INFO immediately, after the TLS handshake if TLS is configured. The
// dialing side sends CONNECT, and its own INFO after it has received the peer's. On the peer's
// first INFO, each side registers the route, or closes it if the peer is this server itself, is
// already connected or belongs to another cluster. Then both sides send their interest.
//
// Messages received from a route are delivered to local clients only, because the servers form a
// full mesh.
// Source: nats-server server/route.go; observed on 2.9.10, 2.10.27 and 2.15.1.
// Loop thread only.
namespace broker {

// Start of the error text for a dedicated route to a server without a route pool.
inline constexpr std::string_view kNoDedicatedRoute =
    "Not possible to have a dedicated route for account ";

// Route information for /routez.
struct RouteState {
  SessionState session = {};
  std::string remote_id = {};
  std::string remote_name = {};
  bool did_solicit = false;
  bool is_configured = false;
  std::string account = {};  // account of a dedicated route; empty: pooled route
  std::string compression = {};
  std::optional<nats::SubjectPermissions> import_permissions = {};  // the peer's
  std::optional<nats::SubjectPermissions> export_permissions = {};
};

class RouteSession final : public Session {
 public:
  // Must be called on the worker's thread. `dialed`: the target of an outbound route; empty:
  // inbound.
  static RouteSession& make(Worker& worker,
                            Mesh& mesh,
                            Socket socket,
                            std::optional<RouteTarget> dialed);
  ~RouteSession() override;

  // Returns the route's state, or nullopt until the peer is registered. Includes the subscription
  // list if `with_subscriptions` is true.
  std::optional<RouteState> route_state(bool with_subscriptions) const;

  // Applies reloaded authorization, permission, account assignment and compression settings.
  void apply_reload(const ClusterSettings& previous);

  // Endpoint
  Chunk& allocate_output(std::size_t bytes) override;
  void deliver(Chunk chunk) override;

  void on_max_delivered(const SubscriptionPtr&) override {}  // remote interest has no message limit

 private:
  RouteSession(SessionParams params, Mesh& mesh, std::optional<RouteTarget> dialed);
  void start();

  void on_operation(const Operation& operation) override;
  void on_close(CloseReason reason) override;

  void on_tls() override;
  void start_handshake();

  void on_connect(const Operation& operation);
  bool is_still_authorized();
  void reject_login();
  void on_err(std::string_view text);
  void on_info(const Operation& operation);
  void on_first_info(const nats::ServerInfo& info);
  void on_peer_info_update(const nats::ServerInfo& info);
  void on_interest(Operation operation);
  void on_gateway_info(const nats::ServerInfo& info);
  bool set_up_compression(const nats::ServerInfo& info);
  bool awaits_info() const;
  void send_connect();
  void send_info();
  void on_message(const Operation& operation);

  struct PeerCluster {
    std::string_view cluster;
    bool is_dynamic = false;
    std::string_view server_id;
  };

  bool check_cluster_name(const PeerCluster& peer, std::string_view err);

  bool assign_pool_slot(const nats::ServerInfo& info);
  bool resolve_dedicated_account(const RoutePool& pool);
  bool reject(const std::string& reason);
  void register_peer(const nats::ServerInfo& info);
  bool add_to_table(const nats::ServerInfo& info, bool& is_new);
  void announce_peer(const Peer& peer, bool is_new);
  RouteAccounts carried_accounts() const;
  void complete_pool();
  void update_permissions(const ClusterSettings& now);
  void remove_from_pool(const std::string& account);
  void on_account_removed_from_pool(nats::ServerInfo info);
  void end(ClosedRoute::Cause cause, CloseReason reason);

  Mesh& mesh_;
  const std::shared_ptr<const ClusterSettings> settings_;  // not updated by a reload
  const std::optional<RouteTarget> dialed_;
  nats::RouteConnect peer_connect_ = {};  // received from the peer
  std::string server_id_ = {};            // the peer's; empty before registration
  PoolSlot slot_ = {};                    // slot in the pool to this server
  Account* dedicated_account_ = nullptr;  // account of a dedicated route; null: pooled route
  bool has_pool_ = false;                 // both servers use a pool
  std::shared_ptr<RouteInterestSender> interest_sender_;
  RemoteInterest remote_;
  RoutePermission export_;
  Timer auth_timer_;
  const std::shared_ptr<const TlsContext> tls_;  // null: no TLS
  Timer tls_timer_;
  Timer handshake_timeout_;             // limits compression negotiation (no PINGs allowed)
  Account* message_account_ = nullptr;  // account of the last message
  const base::Time start_time_;
  ClosedRoute::Cause cause_ = ClosedRoute::Cause::lost;
  bool authorized_ = false;  // CONNECT was accepted, or authentication is not required
  bool registered_ = false;
  bool peer_sends_origins_ = false;  // the peer includes the origin cluster in LS-
  // If true, the next PONG, which confirms that the peer accepted this route, triggers dialing the
  // next pool connection.
  bool needs_pool_completion_ = false;
  std::string compression_ = {};  // negotiated mode; empty: not negotiated yet
};

// Calls `callback` for each route session of `worker`. Must be called on the worker's thread.
void for_each_route(Worker& worker, const std::function<void(RouteSession&)>& callback);

}  // namespace broker
