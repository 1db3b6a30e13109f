// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "broker/accounts/authenticator.h"
#include "broker/dispatch/dispatcher.h"
#include "broker/ocsp/peer_status.h"
#include "broker/sessions/handshake_rate.h"
#include "broker/sessions/session.h"
#include "nats/protocol.h"
#include "nats/server_info.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

// State shared by all client sessions of a server, and their settings.
namespace broker {

class Callout;

// Limits for client connections, taken from the server options. The defaults match nats-server's.
struct ClientLimits {
  std::size_t max_payload = nats::kMaxPayloadBytes;
  std::size_t max_control_line = nats::kMaxControlLineBytes;
  std::size_t max_pending = nats::kMaxPendingBytes;
  std::int64_t max_connections = nats::kMaxConnections;  // 0 or negative: no limit
  std::int64_t max_subscriptions = 0;                    // per connection; 0 or negative: no limit
  std::int64_t max_sub_tokens = 0;  // max tokens in a subscription's subject; 0: no limit
  base::nanoseconds ping_interval = nats::kPingInterval;
  int ping_max = nats::kMaxPingsOut;
  base::nanoseconds first_ping = nats::kFirstPing;
  base::nanoseconds auth_timeout = nats::kAuthTimeout;
  base::nanoseconds write_deadline = nats::kWriteDeadline;
  std::optional<WriteTimeout> write_timeout = {};
  bool headers = true;

  bool operator==(const ClientLimits&) const = default;
};

// TLS settings for clients.
struct ClientTls {
  std::shared_ptr<const TlsContext> context = {};
  bool optional = false;  // allow_non_tls: plaintext clients are accepted

  // The TLS handshake precedes INFO. If positive, INFO is sent when no handshake starts within this
  // time.
  std::optional<base::nanoseconds> handshake_first = {};

  HandshakeRate* rate = nullptr;  // null: no rate limit
};

// Settings of new sessions. Immutable and replaced on reload; the server notifies existing sessions
// (ClientSession::reload, ClientSession::send_info).
struct ClientRules {
  ClientLimits limits = {};
  std::shared_ptr<const Authenticator> authenticator = {};
  std::shared_ptr<const ClientTls> tls = {};  // null: none
  // Template for the INFO sent to clients. Each session fills in client_id, client_ip and
  // auth_required.
  nats::ServerInfo info = {};
  std::vector<std::string> tags = {};  // server tags, for auth callout services
  // OCSP checks for connections whose TLS handshake is already complete.
  std::optional<PeerStatusRules> peer_status = {};
  bool proxy_protocol = false;  // accept a PROXY header from load balancers (proxy_header.h)
};

// Why authentication failed, and which account to notify in addition to the system account.
struct AuthFailure {
  Account* account = nullptr;  // null: none
  std::string message = {};
  CloseReason reason = CloseReason::authentication_violation;
};

// Returns a failure caused by proxy authentication, which is reported to `account`.
inline AuthFailure proxy_auth_failure(Account* account, CloseReason reason) {
  return {account, std::string(to_string(reason)), reason};
}

// The result of authentication: an identity, or the reason for the failure.
struct Admission {
  std::optional<Identity> identity = {};
  AuthFailure failure = {};  // only without an identity
};

// Thread-safe.
class Clients {
 public:
  Clients(Dispatcher& dispatcher, AccountTable& accounts, std::atomic<std::uint64_t>& ids);

  Dispatcher& dispatcher() { return dispatcher_; }

  AccountTable& accounts() { return accounts_; }

  std::uint64_t next_id() { return ++ids_; }

  // Returns the settings for new clients of the given connection type. WebSocket clients fall back
  // to the standard settings if none are set for them.
  std::shared_ptr<const ClientRules> rules(
      ConnectionType connection_type = ConnectionType::standard) const;
  void set_rules(std::shared_ptr<const ClientRules> rules,
                 ConnectionType connection_type = ConnectionType::standard);

  // Client for the auth callout service. Set before the first client connects.
  Callout& callout() { return *callout_; }

  void set_callout(Callout& callout) { callout_ = &callout; }

  // OCSP checks of client certificates.
  PeerStatus& peer_status() { return peer_status_; }

  std::atomic<std::int64_t>& connected() { return connected_; }  // current number

  std::atomic<std::uint64_t>& total() { return total_; }  // number since the start

  // Listeners for authenticated clients, authentication failures (including leaf nodes) and closed
  // clients. Called on the client's worker. Add them before the first client connects.
  using StateListener = std::function<void(const SessionState&)>;
  using FailureListener = std::function<void(const SessionState&, const AuthFailure&)>;

  void on_connected(StateListener listener) { connected_listeners_.push_back(std::move(listener)); }

  void on_auth_failure(FailureListener listener) {
    failure_listeners_.push_back(std::move(listener));
  }

  void on_closed(StateListener listener) { closed_listeners_.push_back(std::move(listener)); }

  void notify_connected(const SessionState& state) const {
    notify_all(connected_listeners_, state);
  }

  void notify_auth_failure(const SessionState& state, const AuthFailure& failure) const {
    for (const FailureListener& listener : failure_listeners_)
      listener(state, failure);
  }

  void notify_closed(const SessionState& state) const { notify_all(closed_listeners_, state); }

 private:
  static void notify_all(const std::vector<StateListener>& listeners, const SessionState& state) {
    for (const StateListener& listener : listeners)
      listener(state);
  }

  Dispatcher& dispatcher_;
  AccountTable& accounts_;
  std::atomic<std::uint64_t>& ids_;  // also used for routes
  Callout* callout_ = nullptr;
  PeerStatus peer_status_;
  mutable std::mutex mutex_;
  std::shared_ptr<const ClientRules> rules_;            // guarded by mutex_
  std::shared_ptr<const ClientRules> websocket_rules_;  // guarded by mutex_
  std::atomic<std::int64_t> connected_{0};
  std::atomic<std::uint64_t> total_{0};
  std::vector<StateListener> connected_listeners_;
  std::vector<FailureListener> failure_listeners_;
  std::vector<StateListener> closed_listeners_;
};

}  // namespace broker
