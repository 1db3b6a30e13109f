// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/gateway/gateway_context.h"
#include "broker/sessions/session.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Protocol session of one gateway connection, which joins servers of two clusters. Messages flow
// from the dialing to the accepting side only, and interest flows in the opposite direction. Two
// clusters therefore need at least one connection each way.
//
// The accepting side sends INFO immediately, after the TLS handshake if TLS is configured. The
// dialing side replies with CONNECT and INFO. INFO contains the cluster name and the gateway
// addresses of all its servers.
// Source: nats-server server/gateway.go; observed on 2.9.10, 2.10.27 and 2.15.1.
//
// Loop thread only.
namespace broker {

// Connection information for /gatewayz.
struct GatewayState {
  SessionState session = {};
  std::string cluster = {};
  bool outbound = false;
  std::vector<AccountInterest> accounts = {};
};

class GatewaySession : public Session {
 public:
  // Returns the connection's state for /gatewayz, or nullopt until the peer is registered.
  virtual std::optional<GatewayState> gateway_state() const = 0;

  // Notifies the session of a new account on this server.
  virtual void account_added(Account& account) = 0;

  // No-op: subscriptions from other servers have no auto-unsubscribe limit.
  void on_max_delivered(const SubscriptionPtr&) override {}

 protected:
  static SessionParams session_params(Worker& worker, GatewayContext& context, Socket socket);

  GatewaySession(SessionParams params,
                 GatewayContext& context,
                 std::shared_ptr<const TlsContext> tls);

  // `host`: the dialed host, to verify the certificate; empty for inbound connections.
  void start(const std::optional<std::string>& host);

  virtual void start_handshake() = 0;  // called after the TLS handshake, if any
  virtual void on_info(const nats::ServerInfo& info) = 0;
  virtual void on_gateway_operation(const Operation& operation) = 0;
  virtual void on_gateway_closed() = 0;

  // Logs the error, sends it to the peer and closes the connection.
  void reject(CloseReason reason, const std::string& err);

  // Stores the peer's INFO. Closes the connection and returns false if the peer's name is used by a
  // server of the local cluster.
  bool accept_peer(const nats::ServerInfo& info);

  GatewayContext& context_;
  std::string cluster_;      // remote cluster; empty: not known yet
  bool registered_ = false;  // listed in the gateway table
  Timer handshake_timeout_;  // timeout of the handshake

 private:
  void on_operation(const Operation& operation) final;
  void on_close(CloseReason reason) final;
  void on_tls() final;

  const std::shared_ptr<const TlsContext> tls_;  // null: no TLS
  Timer tls_timer_;
};

// Calls `callback` for each gateway session of `worker`. Must be called on the worker's thread.
void for_each_gateway(Worker& worker, const std::function<void(GatewaySession&)>& callback);

}  // namespace broker
