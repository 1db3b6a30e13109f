// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/jwt_authentication.h"
#include "broker/dispatch/dispatcher.h"
#include "broker/leaf/leaf_connect.h"
#include "broker/leaf/leaf_context.h"
#include "broker/leaf/leaf_interest.h"
#include "broker/leaf/leaf_interest_sender.h"
#include "broker/leaf/leaf_permissions.h"
#include "broker/sessions/session.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Protocol session of one leaf node connection, which joins a local account with an account of
// another server.
//
// The accepting side sends INFO with a nonce and waits for CONNECT. It replies with a second INFO,
// which contains the leaf node's permissions and binds the connection to its account. Then both
// sides send their interest. The accepting side is the hub, unless the dialing side claims this
// role in CONNECT.
//
// Source: nats-server server/leafnode.go; observed on 2.9.10, 2.10.27 and 2.15.1. Loop thread only.
namespace broker {

// Connection information for /leafz.
struct LeafState {
  SessionState session = {};
  std::string server = {};  // name of the remote server
  bool is_spoke = false;    // the peer is the hub
  bool isolated = false;
  std::string compression = {};
};

class LeafSession final : public Session, private Requester {
 public:
  // Must be called on the worker's thread. `dialed`: the target of an outbound connection; empty:
  // inbound.
  static LeafSession& make(Worker& worker,
                           LeafContext& context,
                           PendingConnection link,
                           std::optional<HubTarget> dialed);
  ~LeafSession() override;

  // Returns the connection's state, or nullopt until it is bound to an account. Includes the
  // subscription list if `with_subscriptions` is true.
  std::optional<LeafState> leaf_state(bool with_subscriptions) const;

  // Applies changed imports, exports and subject mappings of the account.
  void update_account();

  // Applies changed account claims. Closes the connection if its user is no longer authorized.
  void on_account_changed(const Account& account);

  // Applies reloaded compression settings. Closes the connection if compression must be
  // renegotiated.
  void update_compression();

  const std::optional<HubTarget>& dialed() const { return dialed_; }

  // Endpoint
  Chunk& allocate_output(std::size_t bytes) override;
  void deliver(Chunk chunk) override;

  // No-op: subscriptions from other servers have no auto-unsubscribe limit.
  void on_max_delivered(const SubscriptionPtr&) override {}

 private:
  LeafSession(SessionParams params,
              LeafContext& context,
              std::optional<HubTarget> dialed,
              ConnectionType connection_type);
  void start();
  void start_websocket();

  bool is_websocket() const { return state_.connection_type == ConnectionType::leafnode_websocket; }

  void on_operation(const Operation& operation) override;
  void on_parse_error(ParseError error) override;
  void on_batch_end() override;
  void on_close(CloseReason reason) override;
  void on_interest(const Operation& operation);
  void on_message(const Operation& operation);
  void on_err(std::string_view text);
  std::string request_info(RequestorDetail disclosure) const override;
  void close_on_violation(std::string_view what, std::string_view action, std::string_view subject);
  void on_loop_detected(bool notify_peer);

  // handshake
  void start_with_tls();
  void on_first_bytes(std::string_view bytes) override;
  void on_tls() override;
  void continue_after_tls();
  void send_first_info();
  void send_info();
  void on_info(const Operation& operation);
  void learn_addresses(const nats::ServerInfo& info);
  void on_first_info(const nats::ServerInfo& info);
  void send_connect();
  bool sign(LeafConnect& connect) const;
  void on_connect_info(const nats::ServerInfo& info);
  void on_connect(const Operation& operation);
  bool reject(CloseReason reason, std::string_view err);
  void accept(const Identity& identity);

  // compression
  const ServerCompression& configured_compression() const;
  bool set_up_compression(std::string_view peer_mode);
  void start_compression();
  void restart_handshake();

  // binding to an account
  void bind(Account& account, const LeafPermissions::Rules& rules);
  void exchange_interest();
  std::vector<std::string> permanent_interest() const;
  void log_jetstream(bool system);

  // authentication
  void authenticate();
  void start_login(OperatorAccounts::Fetch fetch);
  void finish_login(const JwtLogin& login);
  void request_admission(const std::optional<Identity>& identity);
  void finish_connect(const Admission& admission);
  void reject_login(const AuthFailure& failure = {});
  Credentials credentials();

  LeafContext& context_;
  const std::shared_ptr<const LeafSettings> settings_;  // not updated by a reload
  const std::optional<HubTarget> dialed_;
  const std::shared_ptr<const TlsContext> tls_;          // null: no TLS
  std::shared_ptr<LeafInterestSender> interest_sender_;  // null until the connection is bound
  std::shared_ptr<const LeafPermissions> leaf_permissions_;
  LeafInterest interest_;
  Timer handshake_timeout_;  // timeout of the current handshake step
  std::string nonce_;
  LeafConnect connect_;                  // accepting side: received CONNECT
  std::optional<nats::ServerInfo> hub_;  // dialing side: the hub's INFO
  LeafPeerInfo peer_info_;
  LeafPeer peer_;
  Account* account_ = nullptr;  // null until the connection is bound
  std::shared_ptr<const Permissions> permissions_;
  std::shared_ptr<const UserClaimsGrant> grant_;
  std::shared_ptr<const SubjectMappings> mappings_;
  base::nanoseconds reconnect_penalty_{0};  // dialing side: additional reconnect delay
  const base::Time start_time_;
  std::string compression_;  // negotiated mode; empty: not negotiated yet
  bool first_info_sent_ = false;
  bool secured_ = false;
  bool isolated_ = false;
};

// Calls `callback` for each leaf node session of `worker`. Must be called on the worker's thread.
void for_each_leaf(Worker& worker, const std::function<void(LeafSession&)>& callback);

}  // namespace broker
