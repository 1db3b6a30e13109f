// SPDX-License-Identifier: Apache-2.0
#include "broker/sessions/client_session.h"

#include "base/json.h"
#include "base/text.h"
#include "broker/dispatch/message_trace.h"
#include "broker/dispatch/routed_reply_table.h"
#include "broker/log/log.h"
#include "broker/net/proxy_header.h"
#include "broker/protocol/lines.h"
#include "broker/sessions/callout.h"
#include "broker/sessions/certificate_names.h"
#include "broker/sessions/client_info.h"
#include "broker/subjects/subject.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

namespace broker {

namespace {

// Timeout for the PROXY header, or the first bytes of the client. Source: nats-server
// server/client_proxyproto.go
constexpr base::nanoseconds kPreambleTimeout = std::chrono::seconds(10);

// Max number of cached permission checks. Source: nats-server server/client.go (maxPermCacheSize),
// which has a limit of 128 because it searches them linearly.
constexpr std::size_t kMaxCachedPermissions = 1024;

// Prefixes that servers add to reply subjects when they forward a request. Clients must not use
// them. Source: nats-server server/client.go (isReservedReply)
constexpr std::array<std::string_view, 3> kReservedReplies = {"_R_.", "$JS.ACK.", kRoutedReplies};

// Returns `"v1.30.0:python3:orders"`, without the parts missing in CONNECT.
std::string client_label_suffix(const nats::ClientConnect& connect) {
  std::vector<std::string> words;
  if (!connect.version.empty()) words.push_back("v" + connect.version);
  if (!connect.lang.empty()) words.push_back(connect.lang);
  if (!connect.name.empty()) words.push_back(connect.name);
  return words.empty() ? std::string{} : fmt::format(" - \"{}\"", base::join(words, ":"));
}

// Returns the lower of two limits; negative values mean no limit.
std::int64_t min_limit(std::int64_t a, std::int64_t b) {
  if (a < 0 || b < 0) return std::max(a, b);
  return std::min(a, b);
}

bool is_reserved_reply(std::string_view reply) {
  if (reply.empty()) return false;
  for (const std::string_view prefix : kReservedReplies) {
    if (reply.starts_with(prefix)) return true;
  }
  return false;
}

std::string subscription_violation(std::string_view subject, std::string_view queue) {
  if (queue.empty())
    return fmt::format("Permissions Violation for Subscription to \"{}\"", subject);
  return fmt::format(
      "Permissions Violation for Subscription to \"{}\" using queue \"{}\"", subject, queue);
}

std::int64_t count_tokens(std::string_view subject) {
  return 1 + std::count(subject.begin(), subject.end(), '.');
}

}  // namespace

ClientSession& ClientSession::make(Worker& worker, Clients& clients, IncomingClient client) {
  auto rules = clients.rules(client.connection_type);
  const SessionLimits limits = session_limits(rules->limits);
  SessionParams params{
      worker, std::move(client.link), clients.next_id(), ConnectionHandle::Kind::client, limits};
  if (client.connection_type == ConnectionType::websocket) params.id_prefix = "wid";
  auto owned = std::unique_ptr<ClientSession>(
      new ClientSession(std::move(params), clients, std::move(rules)));
  ClientSession& session = *owned;
  session.state_.connection_type = client.connection_type;
  session.cookies_ = std::move(client.cookies);
  worker.add_endpoint(std::move(owned));
  session.start();
  return session;
}

ClientSession::ClientSession(SessionParams params,
                             Clients& clients,
                             std::shared_ptr<const ClientRules> rules)
    : Session(std::move(params)),
      clients_(clients),
      rules_(std::move(rules)),
      tls_(rules_->tls),
      auth_timer_(worker().loop()),
      tls_timer_(worker().loop()),
      expiry_(worker().loop()),
      max_payload_(rules_->limits.max_payload) {
  destination()->headers = false;  // until CONNECT is received
  if (clients_.dispatcher().routed_replies().enabled())
    destination()->reply_routes = std::make_shared<ReplyRouteCache>();
}

void ClientSession::start() {
  ++clients_.total();
  const std::int64_t connections = ++clients_.connected();
  is_counted_ = true;
  log::debug("{} - Client connection created", label());
  if (rules_->proxy_protocol) {
    expect_preamble();
    tls_timer_.start(kPreambleTimeout, [this] { close(CloseReason::protocol_violation); });
  }

  const bool exceeds_limit =
      rules_->limits.max_connections > 0 && connections > rules_->limits.max_connections;
  if (tls_ != nullptr && !exceeds_limit) return start_with_tls();
  begin();
  send_first_info();
  if (exceeds_limit) {
    log::error("{} - maximum connections exceeded", label());
    return close(CloseReason::max_connections_exceeded, "maximum connections exceeded");
  }

  await_credentials();
  if (rules_->peer_status && connection().tls_peer())
    check_revocation(clients_.peer_status(), *rules_->peer_status, [] {});
}

// A PROXY header precedes all data of the client, including its TLS handshake. Source: nats-server
// server/server.go (createClientEx)
std::optional<std::size_t> ClientSession::on_preamble(std::string_view bytes) {
  const ProxyHeader header = read_proxy_header(bytes);
  if (header.kind == ProxyHeader::Kind::incomplete) return std::nullopt;
  if (tls_ == nullptr) tls_timer_.stop();
  if (header.kind == ProxyHeader::Kind::invalid) {
    log::warn(
        "Error reading PROXY protocol header from {}: {}", to_string(state_.remote), header.error);
    close(CloseReason::protocol_violation);
  }
  if (header.client) state_.remote = *header.client;
  return header.bytes;
}

void ClientSession::send_ok() {
  if (traced()) trace_out("OK");
  write(kOk);
}

// Sends the first INFO, the only one with a nonce. Source: nats-server server/server.go
// (createClientEx)
void ClientSession::send_first_info() {
  first_info_sent_ = true;
  nats::ServerInfo info = info_for_client();
  if (rules_->proxy_protocol) info.client_ip.clear();  // may be the address of the load balancer
  if (rules_->authenticator->needs_nonce()) info.nonce = nonce_ = make_nonce();
  write(info_line(nats::to_json(info).dump()));
}

// Starts TLS: after a plaintext INFO, or immediately with handshake_first.
void ClientSession::start_with_tls() {
  const auto& first = tls_->handshake_first;
  if (!first) {
    send_first_info();
  } else if (first->count() > 0) {
    tls_timer_.start(*first, [this] {
      send_first_info();
      expect_handshake();
    });
  }
  if (!first || first->count() == 0) expect_handshake();
  peek();
  begin();
  if (tls_->optional) await_credentials();
}

void ClientSession::expect_handshake() {
  if (tls_->optional) return;
  tls_timer_.start(tls_->context->settings().timeout, [this] { close_tls_timeout(); });
}

void ClientSession::on_first_bytes(std::string_view bytes) {
  constexpr char kHandshakeRecord = 0x16;
  const bool handshake = bytes.front() == kHandshakeRecord;
  if (!handshake && tls_->optional) {
    if (!first_info_sent_) send_first_info();
    return;
  }
  if (tls_->rate != nullptr && !tls_->rate->allows(worker().loop().now())) {
    return close(CloseReason::max_connections_exceeded,
                 "Connection throttling is active. Please try again later.");
  }
  auth_timer_.stop();
  tls_timer_.start(tls_->context->settings().timeout, [this] { close_tls_timeout(); });
  secure({tls_->context, std::nullopt});
}

void ClientSession::on_tls() {
  tls_timer_.stop();
  const auto& rules = tls_->context->settings().peer_status;
  if (!rules) return continue_after_tls();
  check_revocation(clients_.peer_status(), *rules, [this] { continue_after_tls(); });
}

void ClientSession::continue_after_tls() {
  state_.tls_first = !first_info_sent_;
  if (!first_info_sent_) send_first_info();
  await_credentials();
}

void ClientSession::await_credentials() {
  const auto identity = rules_->authenticator->anonymous();
  if (identity && !set_identity(*identity)) return;
  if (!rules_->authenticator->configured()) return;
  parser().require_connect(!identity);
  // A client that needs no credentials must still send at least one operation before the timeout.
  auth_timer_.start(rules_->limits.auth_timeout, [this, before = state_.last_activity] {
    if (identity_.account != nullptr && state_.last_activity != before) return;
    log::debug("{} - Authorization timeout", label());
    close(CloseReason::authentication_timeout, "Authentication Timeout");
  });
}

nats::ServerInfo ClientSession::info_for_client() const {
  nats::ServerInfo info = rules_->info;
  info.client_id = state_.id;
  info.client_ip = state_.remote.ip;
  info.auth_required = rules_->authenticator->required();
  info.max_payload = static_cast<std::int64_t>(max_payload_);
  return info;
}

std::string ClientSession::info_line_for_client() const {
  return info_line(nats::to_json(info_for_client()).dump());
}

void ClientSession::on_operation(const Operation& operation) {
  switch (operation.verb) {
    case Verb::pub:
    case Verb::hpub:
      return on_publish(operation);
    case Verb::sub:
      return on_subscribe(operation);
    case Verb::unsub:
      return on_unsubscribe(operation);
    case Verb::ping:
      return on_ping();
    case Verb::pong:
      return keepalive().on_pong();
    case Verb::connect:
      return on_connect(operation);
    case Verb::err:
      log::error("{} - Client Error {}", label(), operation.text);
      return close(CloseReason::parse_error);
    default:
      return;  // ignored: has no meaning from a client
  }
}

void ClientSession::on_connect(const Operation& operation) {
  auto connect = nats::read_client_connect(operation.text, *connect_);
  if (!connect) {
    log::error("{} - {}", label(), connect.error().what);
    return close(CloseReason::protocol_violation);
  }
  apply_cookies(*connect);
  connect_ = intern(*std::move(connect), TextHash()(operation.text));
  auth_timer_.stop();
  set_program(client_label_suffix(*connect_));
  // These CONNECT fields require on-demand account creation, which is not supported.
  if (!connect_->account.empty() || connect_->new_account) return reject_login();
  authenticate();
}

void ClientSession::on_ping() {
  write(kPong);
  if (traced()) trace_out("PONG");
  if (first_pong_sent_ || !state_.connected) return;
  first_pong_sent_ = true;
  if (std::exchange(info_pending_, false)) send_info(rules_);
}

void ClientSession::send_info(std::shared_ptr<const ClientRules> rules) {
  rules_ = std::move(rules);
  if (is_closed()) return;
  if (!first_pong_sent_) {
    info_pending_ = true;
  } else if (connect_->protocol >= 1) {
    write(info_line_for_client());
  }
}

bool ClientSession::send_lame_duck_info() {
  if (is_closed() || !first_pong_sent_ || connect_->protocol < 1) return false;
  nats::ServerInfo info = info_for_client();
  info.lame_duck = true;
  write(info_line(nats::to_json(info).dump()));
  return true;
}

void ClientSession::on_parse_error(ParseError error) {
  switch (error) {
    case ParseError::none:
      return;
    case ParseError::unknown_operation:
      log::error("{} - Client parser ERROR: unknown protocol operation", label());
      return close(CloseReason::protocol_violation, "Unknown Protocol Operation");
    case ParseError::bad_arguments:
      log::error("{} - Client parser ERROR: wrong arguments", label());
      return close(CloseReason::protocol_violation);
    case ParseError::control_line:
      log::error("{} - maximum control line exceeded", label());
      return close(CloseReason::max_control_line_exceeded, "maximum control line exceeded");
    case ParseError::payload:
      log::error("{} - maximum payload exceeded", label());
      return close(CloseReason::max_payload_exceeded, "Maximum Payload Violation");
    case ParseError::connect_expected:
      return reject_login();
  }
}

void ClientSession::on_close(CloseReason reason) {
  log::debug("{} - Client connection closed: {}", label(), to_string(reason));
  auth_timer_.stop();
  tls_timer_.stop();
  expiry_.stop();
  state_ = snapshot_with_subscriptions();
  state_.reason = reason;
  if (!subscriptions_.empty()) subscriptions_.remove_all(worker(), *identity_.account);
  if (identity_.account != nullptr) --identity_.account->clients();
  if (is_counted_) --clients_.connected();
  clients_.notify_closed(state_);
}

// ---- authentication: maps CONNECT credentials to an identity and tracks its expiry

void ClientSession::apply_cookies(nats::ClientConnect& connect) const {
  if (cookies_ == nullptr) return;
  if (connect.jwt.empty()) connect.jwt = cookies_->jwt;
  if (connect.user.empty()) connect.user = cookies_->user;
  if (connect.pass.empty()) connect.pass = cookies_->password;
  if (connect.auth_token.empty()) connect.auth_token = cookies_->token;
}

Credentials ClientSession::credentials() {
  Credentials given{connect_->user, connect_->pass, connect_->auth_token};
  given.nkey = connect_->nkey;
  given.signature = connect_->sig;
  given.nonce = nonce_;
  given.jwt = connect_->jwt;
  given.proxy = state_.proxy;
  given.address = state_.remote.ip;
  given.connection_type = state_.connection_type;
  if (const auto& peer = connection().tls_peer())
    given.certificate_names = certificate_names(*peer);
  return given;
}

// Returns the user name in CONNECT for monitoring and events, even if it is invalid. Source:
// nats-server server/client.go (getRawAuthUser); tokens are redacted since 2.11
std::string ClientSession::redacted_user() const {
  if (!connect_->nkey.empty()) return connect_->nkey;
  if (!connect_->user.empty()) return connect_->user;
  return connect_->auth_token.empty() ? std::string() : "[REDACTED]";
}

// Returns the account that is notified of an authentication failure: the client's account, or the
// global one before it is authenticated.
Account* ClientSession::account_or_global() const {
  return identity_.account == nullptr ? &clients_.accounts().global() : identity_.account;
}

void ClientSession::authenticate() {
  const auto authenticator = rules_->authenticator;
  const auto proxy = authenticator->proxy_of(connect_->proxy_sig, nonce_);
  if (!proxy)
    return reject_login(proxy_auth_failure(account_or_global(), CloseReason::proxy_not_trusted));
  state_.proxy = *proxy;
  if (authenticator->trusted() != nullptr) {
    pause_parsing();
    return start_login(AuthTrigger::connect, OperatorAccounts::Fetch::cached_only);
  }
  check_password(AuthTrigger::connect);
}

// Checks the credentials. Slow checks (bcrypt) run on a background thread while parsing is paused.
// If a reload changes the authentication rules in the meantime, the check is repeated.
void ClientSession::check_password(AuthTrigger trigger) {
  const auto authenticator = rules_->authenticator;
  const Credentials given = credentials();
  if (!authenticator->is_slow(given))
    return continue_authentication(trigger, authenticator->authenticate(given));
  pause_parsing();
  const auto check = [trigger, authenticator, given, to = destination(), &worker = worker()] {
    worker.post([=, identity = authenticator->authenticate(given)](Worker&) {
      if (to->endpoint == nullptr) return;  // closed in the meantime
      auto& session = static_cast<ClientSession&>(*to->endpoint);
      if (session.rules_->authenticator != authenticator) return session.check_password(trigger);
      session.continue_authentication(trigger, identity);
    });
  };
  worker().all().background().submit(check, state_.remote.ip + " " + given.user);
}

// Requests a decision from the auth callout service if one is configured; it overrides `identity`.
// Parsing is paused until the response arrives.
void ClientSession::continue_authentication(AuthTrigger trigger,
                                            const std::optional<Identity>& identity) {
  if (is_closed()) return;
  const Authenticator& authenticator = *rules_->authenticator;
  auto callout = make_callout_request(credentials(), identity, authenticator, *rules_);
  if (!callout) {
    return apply_admission(
        trigger,
        admit_without_callout(identity, authenticator, clients_.accounts(), account_or_global()));
  }

  pause_parsing();
  AuthorizationRequest& request = callout->request;
  request.client.id = state_.id;
  request.client.name = connect_->name;
  request.client.kind = "Client";
  request.client.type = state_.connection_type == ConnectionType::websocket ? "websocket" : "nats";
  request.connect.name = connect_->name;
  request.connect.lang = connect_->lang;
  request.connect.version = connect_->version;
  request.connect.protocol = connect_->protocol;
  request.tls = describe(connection().tls_peer());

  clients_.callout().authenticate(
      *std::move(callout),
      [trigger, to = destination(), &worker = worker()](const Admission& admission) {
        worker.post([trigger, to, admission](Worker&) {
          if (to->endpoint == nullptr) return;  // closed in the meantime
          static_cast<ClientSession&>(*to->endpoint).apply_admission(trigger, admission);
        });
      });
}

void ClientSession::apply_admission(AuthTrigger trigger, const Admission& admission) {
  if (is_closed()) return;
  if (!admission.identity) return reject_login(admission.failure);
  if (admission.identity->proxy_required && state_.proxy.empty())
    return reject_login(proxy_auth_failure(account_or_global(), CloseReason::proxy_required));
  if (trigger == AuthTrigger::connect) {
    finish_connect(*admission.identity);
  } else {
    set_identity(*admission.identity);
  }
  if (!is_closed() && is_parsing_paused()) resume();
}

void ClientSession::finish_connect(const Identity& identity) {
  // A repeated CONNECT with the same identity is not reported again.
  const bool was_connected =
      state_.connected && identity.account == identity_.account && identity.user == identity_.user;
  const std::size_t previous_max_payload = max_payload_;
  if (!set_identity(identity)) return;
  info_pending_ = info_pending_ || max_payload_ != previous_max_payload;

  parser().require_connect(false);
  state_.connected = true;
  state_.name = connect_->name;
  state_.lang = connect_->lang;
  state_.version = connect_->version;
  destination()->headers = supports_headers();
  // Other threads may read the name once there are subscriptions.
  if (subscriptions_.empty()) destination()->name = {connect_, &connect_->name};

  if (connect_->protocol < 0 || connect_->protocol > nats::kClientProtocol) {
    return close(CloseReason::bad_client_protocol_version, "invalid client protocol");
  }
  if (connect_->no_responders && !supports_headers()) {
    return close(CloseReason::no_responders_requires_headers,
                 "no responders requires headers support");
  }

  if (keepalive().rtt().count() == 0) {
    keepalive().assume_rtt(std::chrono::system_clock::now() - state_.start);
  }
  keepalive().start();
  if (connect_->verbose) send_ok();
  if (!was_connected) clients_.notify_connected(snapshot());
}

void ClientSession::reject_login(const AuthFailure& failure) {
  log::error("{} - authentication error", label());
  state_.user = redacted_user();
  if (state_.account.empty()) state_.account = nats::kGlobalAccount;
  if (keepalive().rtt().count() == 0) {
    keepalive().assume_rtt(std::chrono::system_clock::now() - state_.start);
  }
  state_.name = connect_->name;
  state_.lang = connect_->lang;
  state_.version = connect_->version;
  state_.jwt = connect_->jwt;
  clients_.notify_auth_failure(snapshot(), failure);
  close(failure.reason, "Authorization Violation");
}

// Verifies the user's JWT on a background thread, since signatures are expensive and the account's
// JWT may have to be fetched. Parsing is paused in the meantime.
void ClientSession::start_login(AuthTrigger trigger, OperatorAccounts::Fetch fetch) {
  const bool is_cached = fetch == OperatorAccounts::Fetch::cached_only;
  BackgroundThread& queue = is_cached ? worker().all().background() : worker().all().fetch_thread();
  queue.submit([trusted = rules_->authenticator->trusted(),
                given = credentials(),
                trigger,
                fetch,
                to = destination(),
                &worker = worker()] {
    worker.post([to, trigger, login = authenticate_jwt(*trusted, given, fetch)](Worker&) {
      if (to->endpoint == nullptr) return;  // closed in the meantime
      static_cast<ClientSession&>(*to->endpoint).finish_login(trigger, login);
    });
  });
}

void ClientSession::finish_login(AuthTrigger trigger, const JwtLogin& login) {
  if (is_closed()) return;
  if (login.needs_fetch) return start_login(trigger, OperatorAccounts::Fetch::allow_blocking);
  if (is_outdated(login)) return start_login(trigger, OperatorAccounts::Fetch::cached_only);
  if (!login.identity) {
    login.logs_as_error ? log::error("{} - {}", label(), login.error)
                        : log::debug("{} - {}", label(), login.error);
  }
  continue_authentication(trigger, login.identity);
}

// Returns false and closes the connection if the account has reached its connection limit.
bool ClientSession::set_identity(const Identity& identity) {
  Account* previous = identity_.account;
  if (previous != identity.account) {
    const std::int64_t max_connections = identity.account->settings()->rules.limits.max_connections;
    const std::int64_t connections = ++identity.account->clients();
    if (max_connections >= 0 &&
        connections + identity.account->remote_clients() > max_connections) {
      --identity.account->clients();
      state_.account = identity.account->name();
      log::error("{} - maximum account active connections exceeded", label());
      close(CloseReason::max_account_connections_exceeded,
            "maximum account active connections exceeded");
      return false;
    }
    if (previous != nullptr) --previous->clients();
  }

  identity_ = identity;
  mappings_ = identity.account->settings()->mappings;
  update_limits();
  publish_permissions_.reset();

  state_.user = identity.user.empty() ? redacted_user() : identity.user;
  state_.account = identity.account->name();
  if (identity.grant != nullptr) {
    state_.jwt = identity.grant->from_callout ? std::string() : connect_->jwt;
    state_.issuer_key =
        identity.grant->by_signing_key ? identity.grant->issuer : identity.account->name();
    state_.name_tag = identity.grant->name;
    state_.tags = identity.grant->tags;
  }

  destination()->set_reply_rules(
      identity.permissions != nullptr ? identity.permissions->allow_responses() : std::nullopt);
  if (previous != nullptr && !subscriptions_.empty()) update_subscriptions(*previous);
  close_at_subscription_limit();
  if (!is_closed()) start_expiry_timer();
  return !is_closed();
}

SessionLimits ClientSession::session_limits(const ClientLimits& limits) {
  return {{limits.max_control_line, limits.max_payload},
          limits.max_pending,
          limits.write_deadline,
          limits.write_timeout.value_or(WriteTimeout::close),
          {limits.first_ping, limits.ping_interval, limits.ping_max}};
}

// Applies the lowest of the limits of server, account and user.
void ClientSession::update_limits() {
  ClientLimits limits = rules_->limits;
  std::int64_t payload = static_cast<std::int64_t>(limits.max_payload);
  max_subscriptions_ = limits.max_subscriptions > 0 ? limits.max_subscriptions : -1;
  const auto apply = [&](std::int64_t max_payload, std::int64_t max_subscriptions) {
    payload = min_limit(payload, max_payload);
    max_subscriptions_ = min_limit(max_subscriptions_, max_subscriptions);
  };

  if (identity_.account != nullptr) {
    const AccountLimits& account = identity_.account->settings()->rules.limits;
    apply(account.max_payload, account.max_subscriptions);
  }
  if (const UserClaimsGrant* grant = identity_.grant.get()) {
    apply(grant->max_payload, grant->max_subscriptions);
  }

  limits.max_payload = max_payload_ = static_cast<std::size_t>(payload);
  set_limits(session_limits(limits));
}

bool ClientSession::at_subscription_limit() const {
  return max_subscriptions_ >= 0 &&
         static_cast<std::int64_t>(subscriptions_.size()) >= max_subscriptions_;
}

// Closes clients authenticated by JWT that have reached the subscription limit.
void ClientSession::close_at_subscription_limit() {
  if (identity_.grant == nullptr || !at_subscription_limit()) return;
  log::error("{} - maximum subscriptions exceeded", label());
  close(CloseReason::max_subscriptions_exceeded, "maximum subscriptions exceeded");
}

// Closes the connection when the JWT of the user or of the account expires.
void ClientSession::start_expiry_timer() {
  expiry_.stop();
  if (identity_.grant == nullptr) return;

  base::WallTime until = identity_.grant->until;
  std::string_view message = "User Authentication Expired";
  const auto claims = identity_.account->claims();
  if (const std::int64_t end = claims ? claims->claims.claims.expires : 0; end != 0) {
    const base::WallTime account_until{std::chrono::seconds(end)};
    if (account_until < until) message = "Account Authentication Expired";
    until = std::min(until, account_until);
  }
  if (until == base::WallTime::max()) return;

  const auto& trusted = rules_->authenticator->trusted();
  const base::WallTime now = trusted ? trusted->now() : std::chrono::system_clock::now();
  const base::nanoseconds remaining = until - now;
  expiry_.start(std::max(remaining, base::nanoseconds(0)), [this, message] {
    log::debug("{} - {}", label(), message);
    close(CloseReason::authentication_expired, message);
  });
}

void ClientSession::on_account_changed(const Account& account) {
  if (is_closed() || identity_.account != &account) return;
  update_account();
  close_at_subscription_limit();
  const auto claims = account.claims();
  if (is_closed() || claims == nullptr || identity_.grant == nullptr) return;

  start_expiry_timer();
  switch (claim_status(identity_, *claims)) {
    case ClaimStatus::valid:
      return;
    case ClaimStatus::revoked:
      log::debug("{} - User Authentication Revoked", label());
      return close(CloseReason::revocation, "User Authentication Revoked");
    case ClaimStatus::refused:
      log::debug("{} - Bearer User JWT not allowed", label());
      return reject_login();
    case ClaimStatus::unknown_key:
      return close(CloseReason::authentication_violation);
  }
}

void ClientSession::reload(std::shared_ptr<const ClientRules> rules) {
  if (is_closed()) return;
  const auto previous = std::exchange(rules_, std::move(rules));
  destination()->headers = supports_headers();
  update_account();
  if (identity_.account == nullptr) update_limits();

  const auto& proxies = rules_->authenticator->rules().trusted_proxies;
  if (!state_.proxy.empty() && !std::ranges::contains(proxies, state_.proxy.text()))
    return reject_login(proxy_auth_failure(account_or_global(), CloseReason::proxy_not_trusted));

  const bool is_operator_mode = rules_->authenticator->trusted() != nullptr;
  if (!is_operator_mode && rules_->authenticator->rules() == previous->authenticator->rules())
    return;
  if (!state_.connected && rules_->authenticator->required()) return parser().require_connect(true);
  if (is_operator_mode) {
    pause_parsing();
    return start_login(AuthTrigger::reload, OperatorAccounts::Fetch::cached_only);
  }

  if (auto identity = rules_->authenticator->revalidate(credentials(), *previous->authenticator))
    return continue_authentication(AuthTrigger::reload, identity);
  check_password(AuthTrigger::reload);
}

// ---- publishing

void ClientSession::on_publish(const Operation& operation) {
  count_received(operation.body.size());
  const bool may_trace = operation.verb == Verb::hpub &&
                         may_have_trace_header(operation.body.substr(0, operation.header_bytes));
  // Fast path: the previous message had the same subject and passed all checks.
  if (operation.same_subject && skips_subject_checks_ && !may_trace &&
      !is_reserved_reply(operation.reply)) [[likely]] {
    const std::uint64_t generation = identity_.account->subscriptions().generation();
    if (no_interest_generation_ == generation && operation.reply.empty()) return;
    return publish(OutgoingMessage::of(operation));
  }

  // Reset before the checks, so that a rejected message never enables the fast path.
  skips_subject_checks_ = false;
  if (may_trace && publish_traced(operation)) [[unlikely]]
    return;
  if (operation.verb == Verb::hpub && !supports_headers()) {
    log::error("{} - message headers not supported", label());
    return close(CloseReason::msg_header_violation);
  }

  const auto mapped = map_subject(operation.subject);
  const std::string_view subject = mapped ? *mapped : operation.subject;
  if (!check_publish(operation, subject)) return;
  if (connect_->verbose) send_ok();

  skips_subject_checks_ = mappings_ == nullptr && !connect_->pedantic && !connect_->verbose &&
                          destination()->reply_permits == nullptr;
  no_interest_generation_ = skips_subject_checks_ ? no_interest_generation(subject) : 0;
  OutgoingMessage message = OutgoingMessage::of(operation);
  message.subject = subject;
  publish(message);
}

// Applies the account's subject mappings. Returns nothing if the subject is unchanged, an empty
// string if the message is dropped.
std::optional<std::string> ClientSession::map_subject(std::string_view subject) {
  if (mappings_ == nullptr) [[likely]]
    return std::nullopt;
  auto mapped = clients_.dispatcher().map(*mappings_, subject, worker());
  if (mapped && traced()) log::trace("{} - <<- [MAPPING {} -> {}]", label(), subject, *mapped);
  return mapped;
}

// Publishes a message with a trace header. Returns false if it does not request a trace; the
// message is then published as usual. Source: nats-server 2.11 server/msgtrace.go (initMsgTrace)
bool ClientSession::publish_traced(const Operation& operation) {
  if (!supports_headers() || identity_.account == nullptr) return false;
  Account& account = *identity_.account;
  OutgoingMessage message = OutgoingMessage::of(operation);
  const auto options = parse_trace_options(message.body.substr(0, message.header_bytes),
                                           account.settings()->rules.trace,
                                           worker().random()() % 100);
  if (!options) return false;

  MessageBody body;
  if (!options->to.empty() && !is_literal_subject(options->to)) {
    log::error("{} - Destination \"{}\" is not valid, won't be able to trace events",
               label(),
               options->to);
    return options->only;
  }
  if (options->to.empty()) {
    disable_trace(message, body);
  } else if (!may_publish(options->to)) {
    write_err(fmt::format("Permissions Violation for Publish to \"{}\"", options->to));
    return true;
  }

  MessageTrace trace(*options, *destination(), account.name(), message);
  const auto mapped = map_subject(message.subject);
  if (mapped) trace.mapped(message.subject = *mapped);
  if (check_publish(operation, message.subject)) {
    if (connect_->verbose) send_ok();
    publish(message, options->to.empty() ? nullptr : &trace);
  } else {
    trace.refused(fmt::format("Permissions Violation for Publish to \"{}\"", message.subject));
  }
  if (!options->to.empty()) clients_.dispatcher().publish_trace(account, trace);
  return true;
}

// Returns the generation of the account's sublist if `subject` has no subscribers on any server; 0
// if it has or may have some.
std::uint64_t ClientSession::no_interest_generation(std::string_view subject) {
  Account& account = *identity_.account;
  const std::uint64_t generation = account.subscriptions().generation();
  const bool has_remote_clusters =
      clients_.dispatcher().has_gateways() || destination()->reply_routes != nullptr;
  return !has_remote_clusters && worker().match(account, subject).empty() ? generation : 0;
}

void ClientSession::publish(const OutgoingMessage& message, MessageTrace* trace) {
  Publisher publisher{destination().get(), connect_->echo, this};
  publisher.trace = trace;
  const unsigned receivers =
      clients_.dispatcher().publish(worker(), *identity_.account, message, publisher);
  if (receivers == 0 && connect_->no_responders && !message.reply.empty())
    send_no_responders(message.reply);
}

// Returns false if the message must not be delivered; the client is notified. `subject` is the
// mapped subject, to which the permissions apply (observed on 2.9, 2.10 and 2.15).
bool ClientSession::check_publish(const Operation& operation, std::string_view subject) {
  // Only a warning: the message is delivered (checked on 2.9.10 and 2.10.27).
  if (connect_->pedantic && !is_literal_subject(operation.subject))
    write_err("Invalid Publish Subject");
  if (!may_publish(subject)) {
    log::error(
        "{} - Publish Violation - {}Subject \"{}\"",
        label(),
        identity_.user.empty() ? std::string() : fmt::format("User \"{}\", ", identity_.user),
        subject);
    write_err(fmt::format("Permissions Violation for Publish to \"{}\"", subject));
    return false;
  }
  if (is_reserved_reply(operation.reply)) {
    write_err(
        fmt::format("Permissions Violation for Publish with Reply of \"{}\"", operation.reply));
    return false;
  }
  return true;
}

bool ClientSession::may_publish(std::string_view subject) {
  if (subject.starts_with(kRoutedReplies)) return false;
  if (identity_.permissions == nullptr) return true;
  if (publish_permissions_ == nullptr) publish_permissions_ = std::make_unique<PermissionCache>();
  PermissionCache& cache = *publish_permissions_;
  const auto found = cache.find(subject);
  if (found != cache.end() && found->second) return true;
  bool allowed = false;
  if (found == cache.end()) {
    allowed = identity_.permissions->may_publish(subject);
    if (cache.size() >= kMaxCachedPermissions) cache.clear();
    cache.emplace(std::string(subject), allowed);
  }
  if (allowed) return true;
  ResponsePermissions* const permits = destination()->reply_permits;
  return permits != nullptr && permits->use(subject, worker().loop().now());
}

// Sends "no responders" to the publisher, on its own subscription to the reply subject.
void ClientSession::send_no_responders(std::string_view reply) {
  const Match& match = worker().match(*identity_.account, reply);
  for (const SubscriptionPtr& subscription : match.plain) {
    if (subscription->to != destination() || subscription->closed) continue;
    const OutgoingMessage message{reply, {}, kNoRespondersHeader, kNoRespondersHeader.size()};
    const std::size_t max_size = max_message_size(message, subscription->sid.size());
    Chunk& chunk = allocate_output(max_size);
    char* const begin = chunk.reserve(max_size);
    const auto size =
        static_cast<std::size_t>(write_msg(begin, message, subscription->sid) - begin);
    if (traced())
      trace_out(std::string_view(begin, size).substr(0, std::string_view(begin, size).find('\r')));
    chunk.advance(size);
    return;
  }
}

void ClientSession::on_batch_end() {
  if (worker().outbox().take_congestion()) stall_reads();
}

// Returns false if the subscription is rejected; the client is notified.
bool ClientSession::check_subscribe(const Operation& operation,
                                    Permissions::SubscribeAccess& permission) {
  const std::int64_t max_tokens = rules_->limits.max_sub_tokens;
  if (max_tokens > 0 && count_tokens(operation.subject) > max_tokens) {
    write_err(subscription_violation(operation.subject, {}) + ", too many tokens");
    return false;
  }

  permission = subscribe_permission(identity_, operation.subject, operation.queue);
  if (permission == Permissions::SubscribeAccess::denied) {
    log::error(
        "{} - Subscription Violation - {}Subject \"{}\", SID {}",
        label(),
        identity_.user.empty() ? std::string() : fmt::format("User \"{}\", ", identity_.user),
        operation.subject,
        operation.sid);
    write_err(subscription_violation(operation.subject, operation.queue));
    return false;
  }

  if (at_subscription_limit()) {
    log::error("{} - maximum subscriptions exceeded", label());
    write_err("maximum subscriptions exceeded");
    return false;
  }
  if (!is_valid_subject(operation.subject)) {
    write_err("Invalid Subject");
    return false;
  }
  return true;
}

// ---- subscriptions

void ClientSession::on_subscribe(const Operation& operation) {
  auto permission = Permissions::SubscribeAccess::allowed;
  if (!check_subscribe(operation, permission)) return;
  if (subscriptions_.find(operation.sid) == nullptr) {
    auto subscription = std::make_shared<Subscription>();
    subscription->subject = operation.subject;
    subscription->queue = operation.queue;
    subscription->sid = operation.sid;
    subscription->to = destination();
    if (permission == Permissions::SubscribeAccess::filtered)
      subscription->except = identity_.permissions->denied();
    subscriptions_.add(*identity_.account, subscription);
  }
  if (connect_->verbose) send_ok();
}

void ClientSession::on_unsubscribe(const Operation& operation) {
  if (const SubscriptionPtr subscription = subscriptions_.find(operation.sid)) {
    // Set the limit before reading the counter: a publisher on another worker that delivers in
    // between then removes the subscription itself.
    if (operation.number > 0) subscription->max = operation.number;
    if (operation.number == 0 || subscription->delivered >= operation.number)
      subscriptions_.remove(worker(), *identity_.account, subscription);
  }
  if (connect_->verbose) send_ok();
}

void ClientSession::on_max_delivered(const SubscriptionPtr& subscription) {
  subscriptions_.remove(worker(), *identity_.account, subscription);
}

void ClientSession::update_subscriptions(Account& previous) {
  for (const SubscriptionPtr& denied : subscriptions_.authorize(identity_, previous))
    write_err(
        fmt::format("{} (sid \"{}\")", subscription_violation(denied->subject, {}), denied->sid));
}

void ClientSession::update_account() {
  if (is_closed() || identity_.account == nullptr) return;
  mappings_ = identity_.account->settings()->mappings;
  update_limits();
  subscriptions_.update_imports(*identity_.account);
}

// ---- snapshots for monitoring and events

std::string ClientSession::request_info(RequestorDetail disclosure) const {
  const nats::ServerInfo& info = rules_->info;
  return client_info(snapshot(), disclosure, {info.server_name, info.cluster}).dump();
}

SessionState ClientSession::snapshot() const {
  SessionState state = Session::snapshot();
  state.subscriptions = subscriptions_.size();
  state.protocol = connect_->protocol;
  state.verbose = connect_->verbose;
  state.pedantic = connect_->pedantic;
  state.echo = connect_->echo;
  state.headers = supports_headers();
  state.no_responders = connect_->no_responders;
  return state;
}

SessionState ClientSession::snapshot_with_subscriptions() const {
  SessionState state = snapshot();
  state.subscription_list = std::make_shared<std::vector<SubscriptionPtr>>(subscriptions_.list());
  return state;
}

void for_each_client(Worker& worker, const std::function<void(ClientSession&)>& callback) {
  for (Endpoint* endpoint : worker.endpoints(ConnectionHandle::Kind::client)) {
    auto& session = static_cast<ClientSession&>(*endpoint);
    if (!session.is_closed()) callback(session);
  }
}

}  // namespace broker
