// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/jwt_authentication.h"
#include "broker/dispatch/account_sharing.h"
#include "broker/sessions/client_subscriptions.h"
#include "broker/sessions/clients.h"
#include "broker/sessions/interned_string.h"
#include "broker/sessions/session.h"
#include "broker/subjects/text_hash.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

// A client connection, from the first INFO to the close: authentication, publishing, subscriptions,
// and snapshots for monitoring. Source: docs.nats.io/reference/reference-protocols/nats-protocol;
// nats-server server/client.go
namespace broker {

// Credentials from WebSocket cookies, used if CONNECT contains none.
struct Cookies {
  std::string jwt = {};
  std::string user = {};
  std::string password = {};
  std::string token = {};
};

// An accepted client connection.
struct IncomingClient {
  IncomingClient(Socket socket)  // NOLINT(google-explicit-constructor): the usual case
      : link(std::move(socket)) {}

  IncomingClient(PendingConnection pending_connection,
                 ConnectionType type,
                 std::unique_ptr<const Cookies> websocket_cookies)
      : link(std::move(pending_connection)),
        connection_type(type),
        cookies(std::move(websocket_cookies)) {}

  PendingConnection link;
  ConnectionType connection_type = ConnectionType::standard;
  std::unique_ptr<const Cookies> cookies = {};  // null: none
};

class ClientSession final : public Session, private Requester {
 public:
  // Creates a session on its worker and sends INFO. Call on the worker's thread. A client that
  // exceeds max_connections also gets a session, which is closed at once.
  static ClientSession& make(Worker& worker, Clients& clients, IncomingClient client);

  SessionState snapshot() const override;

  // Like snapshot(), but also fills in `subscription_list`.
  SessionState snapshot_with_subscriptions() const;

  // Applies new rules: updates the limits, closes clients that are no longer authenticated, and
  // removes subscriptions that are no longer permitted, each with an -ERR.
  void reload(std::shared_ptr<const ClientRules> rules);

  // Applies changed imports, mappings and limits of the client's account.
  void update_account();

  // Like update_account(), after a change of the account's claims; also closes clients that are no
  // longer authorized.
  void on_account_changed(const Account& account);

  // Sends `rules->info` if the client supports asynchronous INFO, deferring it until after the
  // first PONG if necessary.
  void send_info(std::shared_ptr<const ClientRules> rules);

  // Sends a lame duck notification to this client only, so that it reconnects to another server.
  // Returns false if the client does not support asynchronous INFO or is not yet ready to receive
  // it.
  bool send_lame_duck_info();

  const Identity& identity() const { return identity_; }

  void on_max_delivered(const SubscriptionPtr& subscription) override;

 private:
  ClientSession(SessionParams params, Clients& clients, std::shared_ptr<const ClientRules> rules);
  void apply_cookies(nats::ClientConnect& connect) const;
  void start();
  void start_with_tls();
  void send_first_info();
  void send_ok();  // +OK; sent for each operation of verbose clients
  void await_credentials();
  void expect_handshake();
  std::optional<std::size_t> on_preamble(std::string_view bytes) override;
  void on_first_bytes(std::string_view bytes) override;
  void on_tls() override;
  void continue_after_tls();

  void on_operation(const Operation& operation) override;
  void on_parse_error(ParseError error) override;
  void on_batch_end() override;
  void on_close(CloseReason reason) override;

  void on_connect(const Operation& operation);
  std::string redacted_user() const;
  Account* account_or_global() const;
  void authenticate();
  enum class AuthTrigger : std::uint8_t { connect, reload };
  void check_password(AuthTrigger trigger);
  void start_login(AuthTrigger trigger, OperatorAccounts::Fetch fetch);
  void finish_login(AuthTrigger trigger, const JwtLogin& login);
  void continue_authentication(AuthTrigger trigger, const std::optional<Identity>& identity);
  void apply_admission(AuthTrigger trigger, const Admission& admission);
  void finish_connect(const Identity& identity);
  void on_ping();
  bool set_identity(const Identity& identity);
  static SessionLimits session_limits(const ClientLimits& limits);
  void update_limits();
  bool at_subscription_limit() const;
  void close_at_subscription_limit();
  void start_expiry_timer();
  Credentials credentials();

  bool supports_headers() const { return rules_->limits.headers && connect_->headers; }

  nats::ServerInfo info_for_client() const;
  std::string info_line_for_client() const;
  std::string request_info(RequestorDetail disclosure) const override;
  void reject_login(const AuthFailure& failure = {});

  void on_publish(const Operation& operation);
  bool publish_traced(const Operation& operation);
  std::optional<std::string> map_subject(std::string_view subject);
  void publish(const OutgoingMessage& message, MessageTrace* trace = nullptr);
  std::uint64_t no_interest_generation(std::string_view subject);
  bool may_publish(std::string_view subject);
  bool check_publish(const Operation& operation, std::string_view subject);
  void send_no_responders(std::string_view reply);

  void on_subscribe(const Operation& operation);
  void on_unsubscribe(const Operation& operation);
  bool check_subscribe(const Operation& operation, Permissions::SubscribeAccess& permission);
  void update_subscriptions(Account& previous);

  Clients& clients_;
  std::unique_ptr<const Cookies> cookies_;  // null: none
  std::shared_ptr<const ClientRules> rules_;
  const std::shared_ptr<const ClientTls> tls_;  // at the start of the connection; null: no TLS
  std::shared_ptr<const nats::ClientConnect> connect_ =
      intern(nats::ClientConnect(), 0);  // never null
  std::string nonce_;                    // signed by clients with an NKey; empty: not sent in INFO
  Identity identity_;
  Timer auth_timer_;
  Timer tls_timer_;
  Timer expiry_;  // expiry of the JWT
  ClientSubscriptions subscriptions_{clients_.dispatcher()};
  std::shared_ptr<const SubjectMappings> mappings_;  // of the account; null: none
  using PermissionCache = std::unordered_map<std::string, bool, TextHash, std::equal_to<>>;
  std::unique_ptr<PermissionCache>
      publish_permissions_;  // cached permission checks; null: no checks yet
  // True if the previous message passed all checks and the result depended only on its subject. The
  // checks are then skipped if the next message has the same subject.
  bool skips_subject_checks_ = false;
  // The sublist generation at which the previous message's subject was found to have no
  // subscribers.
  std::uint64_t no_interest_generation_ = 0;
  std::int64_t max_subscriptions_ = -1;  // negative: no limit
  std::size_t max_payload_;              // bytes; lowest of all limits
  bool is_counted_ = false;              // included in Clients::connected()
  bool first_info_sent_ = false;         // INFO was sent
  bool first_pong_sent_ = false;         // the first PONG was sent
  bool info_pending_ = false;            // send INFO after the first PONG
};

// Calls `callback` for all client sessions of a worker, on the worker's thread. `callback` may
// close them.
void for_each_client(Worker& worker, const std::function<void(ClientSession&)>& callback);

}  // namespace broker
