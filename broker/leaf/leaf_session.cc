// SPDX-License-Identifier: Apache-2.0
#include "broker/leaf/leaf_session.h"

#include "base/base64.h"
#include "base/files.h"
#include "broker/dispatch/routed_reply_table.h"
#include "broker/leaf/user_creds.h"
#include "broker/log/log.h"
#include "broker/protocol/headers.h"
#include "broker/protocol/lines.h"
#include "broker/protocol/writer.h"
#include "broker/s2/transport.h"
#include "broker/sessions/callout.h"
#include "broker/sessions/certificate_names.h"
#include "broker/sessions/client_info.h"
#include "broker/subjects/subject.h"
#include "broker/websocket/transport.h"
#include "nats/nkey.h"
#include "nats/version.h"

#include <fmt/format.h>

namespace broker {

namespace {

constexpr std::string_view kRequestInfo = "Nats-Request-Info";

// Additional reconnect delays after a rejection by the hub. Source: nats-server server/leafnode.go
// (leafNodeReconnectDelayAfterLoopDetected, ...AfterClusterNameSame,
// leafNodeReconnectAfterPermViolation, leafNodeMinVersionReconnectDelay)
constexpr base::nanoseconds kLoopReconnectDelay = std::chrono::seconds(30);
constexpr base::nanoseconds kMinVersionReconnectDelay = std::chrono::seconds(5);

constexpr char kHandshakeRecord = 0x16;

// Timeout of the dialing side for the reply to CONNECT.
// Source: nats-server server/leafnode.go (connectProcessTimeout)
constexpr base::nanoseconds kConnectInfoTimeout = std::chrono::seconds(2);

constexpr std::string_view kSpacesInName = "cluster name cannot contain spaces or tabs";

SessionLimits make_session_limits(const ClientLimits& clients, const LeafSettings& settings) {
  SessionLimits limits;
  limits.parser = server_parser_limits(clients.max_control_line);
  limits.max_pending = clients.max_pending;
  limits.write_deadline =
      settings.write_deadline.count() > 0 ? settings.write_deadline : clients.write_deadline;
  limits.write_timeout = settings.write_timeout.value_or(WriteTimeout::retry);
  limits.keepalive = {nats::kFirstRoutePing, clients.ping_interval, clients.ping_max};
  limits.keepalive.first_ping = std::min(limits.keepalive.first_ping, clients.ping_interval);
  return limits;
}

std::shared_ptr<const TlsContext> select_tls_context(const LeafTls& tls,
                                                     const std::optional<HubTarget>& dialed,
                                                     ConnectionType connection_type) {
  if (!dialed) return connection_type == ConnectionType::leafnode ? tls.listener : nullptr;
  return dialed->remote < tls.remotes.size() ? tls.remotes[dialed->remote] : nullptr;
}

SubjectRules make_subject_rules(const std::optional<nats::SubjectPermissions>& permissions,
                                const std::vector<std::string>& denied) {
  SubjectRules rules;
  if (permissions && !permissions->allow.empty()) rules.allow = permissions->allow;
  if (permissions) rules.deny = permissions->deny;
  rules.deny.insert(rules.deny.end(), denied.begin(), denied.end());
  return rules;
}

// Returns whether `version` is older than `min_version`. An invalid version counts as older.
bool is_older(const std::string& version, const std::string& min_version) {
  const auto actual = nats::Version::parse(version);
  const auto required = nats::Version::parse(min_version);
  return !actual || (required && *actual < *required);
}

bool has_spaces(const std::string& name) {
  return name.contains(' ');
}

// Returns whether a leaf node is accepted without authentication. Users of accounts can
// authenticate as leaf nodes, but credentials are optional. The single user, password or token for
// clients does not apply to leaf nodes.
// Source: nats-server server/auth.go (isLeafNodeAuthorized), observed on 2.10.27
bool allows_anonymous(const Authenticator& authenticator,
                      const LeafSettings& settings,
                      const Credentials& given) {
  const AuthRules& rules = authenticator.rules();
  if (!authenticator.configured()) return true;
  // Auth callout, leaf node users and certificate mapping each make authentication mandatory.
  if (rules.callout || !settings.users.empty() || rules.map_certificates) return false;
  const bool has_no_user = given.user.empty() && given.nkey.empty();
  return rules.users.empty() || (has_no_user && rules.no_auth_user.empty());
}

std::optional<nats::SubjectPermissions> to_info_permissions(const SubjectRules& rules) {
  if (!rules.allow && rules.deny.empty()) return std::nullopt;
  return nats::SubjectPermissions{rules.allow.value_or(std::vector<std::string>{}), rules.deny};
}

}  // namespace

LeafSession& LeafSession::make(Worker& worker,
                               LeafContext& context,
                               PendingConnection link,
                               std::optional<HubTarget> dialed) {
  // Inbound WebSocket connections already have a transport.
  const bool websocket = dialed ? dialed->settings.is_websocket() : link.transport != nullptr;
  SessionParams params{
      .worker = worker,
      .link = std::move(link),
      .id = context.clients().next_id(),
      .kind = ConnectionHandle::Kind::leaf,
      .limits = make_session_limits(context.clients().rules()->limits, *context.settings())};
  if (websocket) params.id_prefix = "lid_ws";
  const auto connection_type =
      websocket ? ConnectionType::leafnode_websocket : ConnectionType::leafnode;

  auto session = std::unique_ptr<LeafSession>(
      new LeafSession(std::move(params), context, std::move(dialed), connection_type));
  LeafSession& leaf = *session;
  worker.add_endpoint(std::move(session));
  leaf.start();
  return leaf;
}

LeafSession::LeafSession(SessionParams params,
                         LeafContext& context,
                         std::optional<HubTarget> dialed,
                         ConnectionType connection_type)
    : Session(std::move(params)),
      context_(context),
      settings_(context.settings()),
      dialed_(std::move(dialed)),
      tls_(select_tls_context(*context.tls(), dialed_, connection_type)),
      interest_(context.dispatcher(), destination()),
      handshake_timeout_(worker().loop()),
      start_time_(worker().loop().now()),
      isolated_(settings_->isolate || (dialed_ && dialed_->settings.isolate)) {
  state_.connection_type = connection_type;
}

LeafSession::~LeafSession() = default;

void LeafSession::start() {
  if (!dialed_) {
    log::info("{} - Leafnode connection created ", label());
    return start_with_tls();
  }
  const LeafRemoteSettings& remote = dialed_->settings;
  log::info("{} - Leafnode connection created for account: {} ", label(), own_account(*dialed_));
  if (is_websocket()) return start_websocket();
  if (remote.handshake_first && tls_ != nullptr) return start_with_tls();
  handshake_timeout_.start(remote.first_info_timeout, [this] { close(CloseReason::read_error); });
  begin();
}

// Flushes pending interest first: replies to the message may depend on it. Resets `tail_`, so that
// every message calls this function instead of appending to the last chunk.
Chunk& LeafSession::allocate_output(std::size_t bytes) {
  if (interest_sender_ != nullptr) interest_sender_->flush();
  Chunk& output = Session::allocate_output(bytes);
  tail_ = nullptr;
  return output;
}

void LeafSession::deliver(Chunk chunk) {
  if (interest_sender_ != nullptr) interest_sender_->flush();
  Session::deliver(std::move(chunk));
}

void LeafSession::on_operation(const Operation& operation) {
  switch (operation.verb) {
    case Verb::lmsg:
    case Verb::hmsg:
      return on_message(operation);
    case Verb::ls_plus:
    case Verb::ls_minus:
      return on_interest(operation);
    case Verb::ping:
      return write(kPong);
    case Verb::pong:
      return keepalive().on_pong();
    case Verb::info:
      return on_info(operation);
    case Verb::connect:
      return on_connect(operation);
    case Verb::err:
      return on_err(operation.text);
    default:
      return;  // +OK; the parser accepts no other operation on leaf node connections
  }
}

void LeafSession::on_parse_error(ParseError error) {
  switch (error) {
    case ParseError::connect_expected:
      return reject_login();
    case ParseError::control_line:
      return close(CloseReason::max_control_line_exceeded, "maximum control line exceeded");
    case ParseError::payload:
      return close(CloseReason::max_payload_exceeded, "Maximum Payload Violation");
    case ParseError::unknown_operation:
      log::error("{} - Leafnode parser ERROR: unknown protocol operation", label());
      return close(CloseReason::protocol_violation);
    default:
      log::error("{} - Leafnode parser ERROR: wrong arguments", label());
      return close(CloseReason::protocol_violation);
  }
}

void LeafSession::on_batch_end() {
  if (worker().outbox().take_congestion()) stall_reads();
}

// Handles an error of the peer, which then closes the connection. Sets the reconnect delay for
// known errors.
void LeafSession::on_err(std::string_view text) {
  log::error("{} - Leafnode Error '{}'", label(), text);
  const auto has = [&](std::string_view words) { return text.contains(words); };
  if (has("remote leafnode has same cluster name")) {
    reconnect_penalty_ = kLoopReconnectDelay;
    log::error(
        "{} - Leafnode connection dropped with same cluster name error. Delaying attempt to "
        "reconnect for {}",
        label(),
        base::format_go_duration(reconnect_penalty_));
  } else if (has("connection rejected since minimum version required is")) {
    reconnect_penalty_ = kMinVersionReconnectDelay;
    log::error(
        "{} - Leafnode connection dropped due to minimum version requirement. Delaying attempt to "
        "reconnect for {}",
        label(),
        base::format_go_duration(reconnect_penalty_));
  } else if (has("Loop detected")) {
    on_loop_detected(false);
  } else if (has("Permissions Violation")) {
    reconnect_penalty_ = kLoopReconnectDelay;
  }
}

void LeafSession::on_loop_detected(bool notify_peer) {
  reconnect_penalty_ = kLoopReconnectDelay;
  const std::string text =
      fmt::format("Loop detected for leafnode account=\"{}\". Delaying attempt to reconnect for {}",
                  account_ != nullptr ? account_->name()
                  : dialed_           ? own_account(*dialed_)
                                      : std::string(),
                  base::format_go_duration(kLoopReconnectDelay));
  log::error("{} - {}", label(), text);
  close(CloseReason::protocol_violation, notify_peer ? std::string_view(text) : std::string_view());
}

// ---- interest and messages

void LeafSession::on_interest(const Operation& operation) {
  if (account_ == nullptr) return close(CloseReason::protocol_violation, "Authorization Violation");
  const std::string_view subject = operation.subject;
  if (operation.verb == Verb::ls_minus) {
    interest_.remove(subject, operation.queue);
    context_.dispatcher().requests().cancel_pending_requests(worker(), *account_, subject);
    state_.subscriptions = interest_.size();
    return;
  }

  if (subject == context_.loop_subject(*account_)) return on_loop_detected(true);
  const auto access = leaf_permissions_->check_peer_interest(subject);
  if (access == LeafPermissions::LeafInterestAccess::denied) {
    log::debug("{} - Permissions Violation for Subscription to \"{}\"", label(), subject);
    return close_on_violation("Subscription to", "Subscription", subject);
  }
  if (!is_valid_subject(subject)) {
    log::error("{} - Could not insert subscription: invalid subject", label());
    return write_err("Invalid Subscription");
  }
  const std::int64_t max_subscriptions = context_.clients().rules()->limits.max_subscriptions;
  if (max_subscriptions > 0 && static_cast<std::int64_t>(interest_.size()) >= max_subscriptions) {
    log::error("{} - maximum subscriptions exceeded", label());
    return write_err("maximum subscriptions exceeded");
  }

  interest_.add(*account_,
                subject,
                operation.queue,
                static_cast<std::int32_t>(std::max<std::int64_t>(operation.number, 1)),
                access == LeafPermissions::LeafInterestAccess::filtered
                    ? leaf_permissions_->denied_out()
                    : nullptr);
  state_.subscriptions = interest_.size();
}

// Handles a permissions violation by the peer. A hub closes the connection; a leaf node only
// ignores the message or interest.
void LeafSession::close_on_violation(std::string_view what,
                                     std::string_view action,
                                     std::string_view subject) {
  if (peer_info_.hub) return;
  reconnect_penalty_ = kLoopReconnectDelay;
  log::error(
      "{} - {} Violation on \"{}\" - Check other side configuration", label(), action, subject);
  close(CloseReason::protocol_violation,
        fmt::format("Permissions Violation for {} \"{}\"", what, subject));
}

void LeafSession::on_message(const Operation& operation) {
  count_received(operation.body.size());
  if (account_ == nullptr) return;
  if (!leaf_permissions_->may_receive(operation.subject)) {
    ResponsePermissions* const permits = destination()->reply_permits;
    if (permits == nullptr || !permits->use(operation.subject, worker().loop().now()))
      return close_on_violation("Publish to", "Publish", operation.subject);
  }

  OutgoingMessage message = OutgoingMessage::of(operation);
  // Requests that already have a Nats-Request-Info header keep it.
  const std::string_view headers = operation.body.substr(0, operation.header_bytes);
  const bool has_request_info = !headers.empty() && !find_header(headers, kRequestInfo).empty();
  const Publisher publisher{
      .from = destination().get(), .echo = false, .requester = has_request_info ? nullptr : this};
  if (mappings_ != nullptr) [[unlikely]] {
    if (auto mapped = context_.dispatcher().map(*mappings_, operation.subject, worker())) {
      message.subject = *mapped;
      // The peer selected queue groups for the original subject; select them again.
      context_.dispatcher().publish(worker(), *account_, message, publisher);
      return;
    }
  }
  context_.dispatcher().publish_remote(
      worker(), *account_, message, {*destination(), operation.queues, {}}, publisher);
}

std::string LeafSession::request_info(RequestorDetail disclosure) const {
  return client_info(snapshot(), disclosure, {context_.identity().server_name, context_.cluster()})
      .dump();
}

void LeafSession::update_account() {
  if (is_closed() || account_ == nullptr) return;
  mappings_ = account_->settings()->mappings;
  interest_.update_imports();
  if (interest_sender_ != nullptr) interest_sender_->set_permanent_interest(permanent_interest());
}

void LeafSession::on_account_changed(const Account& account) {
  if (is_closed() || account_ != &account) return;
  update_account();
  const auto claims = account.claims();
  if (claims == nullptr || grant_ == nullptr) return;
  const Identity identity{state_.user, account_, permissions_, grant_};
  switch (claim_status(identity, *claims)) {
    case ClaimStatus::valid:
      return;
    case ClaimStatus::revoked:
      return close(CloseReason::revocation, "User Authentication Revoked");
    case ClaimStatus::refused:
      return reject_login();
    case ClaimStatus::unknown_key:
      return close(CloseReason::authentication_violation);
  }
}

// ---- closing

void LeafSession::on_close(CloseReason reason) {
  handshake_timeout_.stop();
  if (interest_sender_ != nullptr) interest_sender_->stop();
  state_.subscriptions = interest_.size();
  interest_.clear(worker());
  log::info("{} - Leafnode connection closed: {}{}",
            label(),
            to_string(reason),
            account_ == nullptr ? std::string() : " - Account: " + account_->full_name());

  if (account_ != nullptr) {
    context_.table().remove(*destination());
    --account_->leafs();
    SessionState closed = state_;
    closed.reason = reason;
    context_.hooks().closed(closed);
  }
  if (dialed_) context_.hooks().ended({dialed_->remote, reconnect_penalty_});
}

std::optional<LeafState> LeafSession::leaf_state(bool with_subscriptions) const {
  if (account_ == nullptr) return std::nullopt;
  LeafState state{.session = snapshot(),
                  .server = peer_.server,
                  .is_spoke = peer_info_.hub,
                  .isolated = isolated_,
                  .compression = compression_};
  if (with_subscriptions) {
    state.session.subscription_list =
        std::make_shared<std::vector<SubscriptionPtr>>(interest_.all());
  }
  return state;
}

void for_each_leaf(Worker& worker, const std::function<void(LeafSession&)>& callback) {
  for (Endpoint* endpoint : worker.endpoints(ConnectionHandle::Kind::leaf))
    callback(static_cast<LeafSession&>(*endpoint));
}

// ---- handshake

// Starts an inbound connection, or an outbound one that begins with the TLS handshake. With TLS,
// `handshake_first` determines whether INFO is sent in plaintext before the handshake.
void LeafSession::start_with_tls() {
  const auto& first = settings_->handshake_first;
  if (tls_ == nullptr) {
    send_first_info();
  } else if (dialed_) {
    secure({tls_, dialed_->tls_name});
  } else if (!first || first->count() > 0) {
    if (!first) send_first_info();
    // INFO is sent in plaintext only if no handshake starts within this time.
    if (first) handshake_timeout_.start(*first, [this] { send_first_info(); });
    peek();
  } else {
    secure({tls_, std::nullopt});
  }

  if (tls_ != nullptr && !handshake_timeout_.is_running())
    handshake_timeout_.start(tls_->settings().timeout, [this] { close_tls_timeout(); });
  begin();
}

// Opens a WebSocket connection: TLS if configured, then an HTTP upgrade request. The protocol above
// it is the same as over TCP.
void LeafSession::start_websocket() {
  const nats::Url& url = dialed_->url;
  const LeafRemoteSettings& remote = dialed_->settings;
  const WebsocketRequest request{.host = url.address().text(),
                                 .path = url.path + "/leafnode",
                                 .compression = remote.ws_compression,
                                 .no_masking = remote.ws_no_masking};
  const bool secure = url.scheme == "wss" || remote.tls.has_value();
  std::optional<TlsStart> tls;
  if (secure) tls = TlsStart{tls_, dialed_->tls_name};

  change_transport([&loop = worker().loop(), request, tls](std::unique_ptr<Transport> below,
                                                           TransportHandler& handler,
                                                           std::string_view input) {
    if (tls) below = tls_transport(loop, std::move(below), handler, *tls, input);
    return websocket_client_transport(loop, std::move(below), handler, request);
  });

  if (secure) {
    handshake_timeout_.start(tls_->settings().timeout, [this] { close_tls_timeout(); });
  } else {
    handshake_timeout_.start(remote.first_info_timeout, [this] { close(CloseReason::read_error); });
  }
  begin();
}

void LeafSession::on_first_bytes(std::string_view bytes) {
  if (dialed_) return start_compression();
  if (bytes.front() != kHandshakeRecord)
    log::debug("{} - expected TLS handshake, received plaintext", label());
  handshake_timeout_.start(tls_->settings().timeout, [this] { close_tls_timeout(); });
  secure({tls_, std::nullopt});
}

void LeafSession::on_tls() {
  handshake_timeout_.stop();
  const auto& rules = tls_->settings().peer_status;
  if (!rules) return continue_after_tls();
  check_revocation(context_.clients().peer_status(), *rules, [this] { continue_after_tls(); });
}

void LeafSession::continue_after_tls() {
  secured_ = true;
  if (!dialed_) {
    if (!first_info_sent_) send_first_info();
    parser().require_connect(true, compression_.empty());
    handshake_timeout_.start(settings_->auth_timeout, [this] {
      close(CloseReason::authentication_timeout, "Authentication Timeout");
    });
  } else if (hub_) {
    restart_handshake();
  } else {
    handshake_timeout_.start(dialed_->settings.first_info_timeout,
                             [this] { close(CloseReason::read_error); });
  }
}

void LeafSession::send_first_info() {
  first_info_sent_ = true;
  nonce_ = make_nonce();
  send_info();
  if (tls_ != nullptr && !secured_) {
    handshake_timeout_.start(tls_->settings().timeout, [this] { close_tls_timeout(); });
    return;
  }
  parser().require_connect(true, true);
  handshake_timeout_.start(settings_->auth_timeout, [this] {
    close(CloseReason::authentication_timeout, "Authentication Timeout");
  });
}

void LeafSession::send_info() {
  nats::ServerInfo info = context_.info();
  info.nonce = nonce_;
  info.client_id = state_.id;
  info.compression = advertised_mode(configured_compression(), compression_);
  send_line(info_line(nats::to_json(info).dump()));
}

// ---- dialing side

void LeafSession::on_info(const Operation& operation) {
  auto info = nats::read_server_info(operation.text);
  if (!info) {
    log::error("{} - {}", label(), info.error().what);
    return close(CloseReason::protocol_violation);
  }

  if (!dialed_) {
    // Before authentication, INFO contains the leaf node's compression mode. Later ones are
    // ignored.
    if (account_ != nullptr) return;
    set_up_compression(info->compression);
    return parser().require_connect(true);
  }

  const bool first = !hub_.has_value();
  if (first) return on_first_info(*info);
  learn_addresses(*info);
  if (info->connect_info && account_ == nullptr) on_connect_info(*info);
}

// Passes the addresses of the hub's cluster to the connector, for the same transport (TCP or
// WebSocket).
void LeafSession::learn_addresses(const nats::ServerInfo& info) {
  const auto& urls = is_websocket() ? info.ws_connect_urls : info.leafnode_urls;
  if (!urls.empty() && !dialed_->settings.ignore_discovered)
    context_.hooks().discovered(dialed_->remote, urls);
}

void LeafSession::on_first_info(const nats::ServerInfo& info) {
  handshake_timeout_.stop();
  if (info.client_id == 0 || info.leafnode_urls.empty()) {
    log::error("{} - attempted to connect to wrong port", label());
    return close(CloseReason::wrong_port);
  }
  if (has_spaces(info.cluster)) {
    log::error("{} - {}", label(), kSpacesInName);
    return close(CloseReason::protocol_violation, kSpacesInName);
  }

  hub_ = info;
  learn_addresses(info);
  const bool needs_tls =
      !is_websocket() && (info.tls_required || dialed_->settings.tls.has_value());
  if (!needs_tls || secured_) return restart_handshake();
  secure({tls_, dialed_->tls_name});
  handshake_timeout_.start(tls_->settings().timeout, [this] { close_tls_timeout(); });
}

void LeafSession::send_connect() {
  const LeafRemoteSettings& remote = dialed_->settings;
  Account& account = context_.clients().accounts().add(own_account(*dialed_));
  LeafConnect connect;
  connect.version = context_.identity().version;
  connect.server_id = context_.identity().server_id;
  connect.name = context_.identity().server_name;
  connect.is_hub = remote.hub;
  connect.cluster = context_.cluster();
  connect.headers = context_.clients().rules()->limits.headers && hub_->headers;
  connect.deny_publish = remote.deny_imports;
  connect.remote_account = account.name();
  connect.isolate = remote.request_isolation;
  connect.protocol = nats::kServerProtocol;
  connect.tls_required = secured_;
  connect.compression = compression_;

  if (!sign(connect)) return close(CloseReason::write_error);
  const nats::Url& url = dialed_->url;
  connect.user = url.has_user ? url.user : dialed_->user;
  connect.password = url.has_user ? url.password : dialed_->password;
  if (connect.password.empty()) connect.token = connect.user;

  send_line(connect_line(to_json(connect).dump()));
  log::debug("{} - Remote leafnode connect msg sent", label());
  if (!hub_->info_on_connect) return on_connect_info({});
  handshake_timeout_.start(kConnectInfoTimeout, [this] {
    close(CloseReason::stale_connection, "Stale Leaf Node Connection - Closing");
  });
}

// Adds the user's JWT or public nkey and the signature of the hub's nonce. Returns false if the
// credentials file or the seed is invalid.
bool LeafSession::sign(LeafConnect& connect) const {
  const LeafRemoteSettings& remote = dialed_->settings;
  std::string seed = remote.seed;
  if (!remote.credentials.empty()) {
    log::debug("{} - Authenticating with credentials file \"{}\"", label(), remote.credentials);
    const auto text = base::read_file(remote.credentials);
    const auto creds = text ? read_user_creds(*text) : base::Result<UserCreds>(text.error());
    if (!creds) {
      log::error("{} - {}", label(), creds.error().what);
      return false;
    }
    connect.jwt = creds->jwt;
    seed = creds->seed;
  } else if (!seed.empty()) {
    const auto key = nats::public_nkey(seed);
    if (!key) {
      log::error("{} - Remote nkey has malformed seed", label());
      return false;
    }
    connect.nkey = *key;
  }

  if (seed.empty()) return true;
  const auto signature = nats::nkey_sign(seed, hub_->nonce);
  if (!signature) {
    log::error("{} - {}", label(), signature.error().what);
    return false;
  }
  connect.signature = base::to_base64url(*signature);
  return true;
}

// Handles the hub's second INFO, which contains this leaf node's permissions.
void LeafSession::on_connect_info(const nats::ServerInfo& info) {
  handshake_timeout_.stop();
  const LeafRemoteSettings& remote = dialed_->settings;
  Account& account = context_.clients().accounts().add(own_account(*dialed_));
  peer_info_ = {.hub = !remote.hub, .cluster = hub_->cluster};
  if (!peer_info_.cluster.empty() &&
      context_.table().has_leaf_of_cluster(account, peer_info_.cluster))
    return on_loop_detected(true);
  peer_ = {.server = hub_->server_name.empty() ? hub_->server_id : hub_->server_name,
           .remote_account = info.remote_account,
           .dialed = true};
  destination()->headers = context_.clients().rules()->limits.headers && hub_->headers;
  bind(account,
       {.in = make_subject_rules(info.import_permissions, remote.deny_imports),
        .out = make_subject_rules(info.export_permissions, remote.deny_exports)});
}

// ---- accepting side

void LeafSession::on_connect(const Operation& operation) {
  if (dialed_) return;
  // A repeated CONNECT is answered like the first one. Observed on 2.10 and 2.15.
  if (account_ != nullptr) return exchange_interest();
  auto connect = read_leaf_connect(operation.text);
  if (!connect) {
    log::error("{} - {}", label(), connect.error().what);
    return close(CloseReason::protocol_violation);
  }
  connect_ = *std::move(connect);
  handshake_timeout_.stop();
  authenticate();
}

bool LeafSession::reject(CloseReason reason, std::string_view err) {
  log::error("{} - {}", label(), err);
  close(reason, err);
  return false;
}

void LeafSession::accept(const Identity& identity) {
  // Only clients send `lang`.
  if (!connect_.lang.empty())
    return void(reject(CloseReason::wrong_port, "attempted to connect to leaf node port"));
  if (has_spaces(connect_.cluster))
    return void(reject(CloseReason::protocol_violation, kSpacesInName));
  const std::string cluster = context_.cluster();
  if (!cluster.empty() && cluster == connect_.cluster) {
    return void(
        reject(CloseReason::cluster_names_identical, "remote leafnode has same cluster name"));
  }
  if (!connect_.gateway.empty()) {
    return void(reject(
        CloseReason::wrong_gateway,
        "Rejecting connection from gateway \"" + connect_.gateway + "\" on the leafnode port"));
  }
  const std::string& min_version = settings_->min_version;
  if (!min_version.empty() && is_older(connect_.version, min_version)) {
    return void(
        reject(CloseReason::minimum_version_required,
               "connection rejected since minimum version required is \"" + min_version + "\""));
  }

  peer_info_ = {.hub = connect_.is_hub, .cluster = connect_.cluster};
  isolated_ = isolated_ || connect_.isolate;
  peer_ = {.server = connect_.name, .remote_account = connect_.remote_account};
  destination()->headers = context_.clients().rules()->limits.headers && connect_.headers;
  permissions_ = identity.permissions;
  grant_ = identity.grant;
  state_.user = identity.user;
  state_.version = connect_.version;
  if (compression_.empty()) {
    compression_ =
        connect_.compression.empty() ? kNotSupported : std::string_view(connect_.compression);
  }

  LeafPermissions::Rules rules;
  if (permissions_ != nullptr) {
    rules.in = permissions_->rules().publish;
    rules.out = permissions_->rules().subscribe;
    rules.allows_replies = permissions_->allow_responses().has_value();
    destination()->set_reply_rules(permissions_->allow_responses());
  }
  rules.out.deny.insert(
      rules.out.deny.end(), connect_.deny_publish.begin(), connect_.deny_publish.end());
  rules.allows_jetstream_api = true;
  bind(*identity.account, rules);
}

// ---- compression
//
// The mode is negotiated between the TLS handshake and CONNECT. The hub's INFO contains its mode.
// If the dialing side enables compression, it replies with its own INFO and compresses everything
// after it. The hub then sends its INFO again, compressed.
// Source: nats-server server/leafnode.go (negotiateLeafCompression); observed on 2.10 and 2.15

// Returns the configured compression. Always off over WebSocket, where nats-server applies S2
// outside of the frames instead of inside; the frames themselves may be compressed.
const ServerCompression& LeafSession::configured_compression() const {
  static const ServerCompression kNone{.mode = std::string(kCompressionOff)};
  if (is_websocket()) return kNone;
  return dialed_ ? dialed_->settings.compression : settings_->compression;
}

// Negotiates compression. Returns false if the peer will send another, compressed INFO, or if the
// connection was closed.
bool LeafSession::set_up_compression(std::string_view peer_mode) {
  if (!compression_.empty()) return true;
  auto mode = negotiate_compression(
      configured_compression(), peer_mode, worker().loop().now() - start_time_);
  if (!mode) {
    log::error("{} - {}", label(), mode.error().what);
    close(CloseReason::protocol_violation, mode.error().what);
    return false;
  }
  compression_ = *std::move(mode);

  if (!is_compression_enabled(compression_)) return true;
  if (dialed_) {
    // Sends nothing else until the hub replies: its first bytes are already compressed.
    send_info();
    peek();
  } else {
    start_compression();
    send_info();
  }
  return false;
}

void LeafSession::start_compression() {
  change_transport(s2_layer(worker().loop(), level_of(compression_)));
}

void LeafSession::restart_handshake() {
  if (set_up_compression(hub_->compression)) return send_connect();
  if (is_closed()) return;
  hub_.reset();
  handshake_timeout_.start(dialed_->settings.first_info_timeout,
                           [this] { close(CloseReason::read_error); });
}

void LeafSession::update_compression() {
  if (is_closed() || account_ == nullptr || is_websocket()) return;
  const auto settings = context_.settings();
  const ServerCompression& now =
      dialed_ ? settings->remotes.at(dialed_->remote).compression : settings->compression;
  if (now == configured_compression()) return;
  if (needs_renegotiation(compression_, now.mode)) close(CloseReason::client_closed);
}

// ---- authentication of inbound leaf nodes
//
// Uses the users of the leafnodes block or, if there are none, the rules for clients.

Credentials LeafSession::credentials() {
  Credentials given{connect_.user, connect_.password, connect_.token};
  given.nkey = connect_.nkey;
  given.signature = connect_.signature;
  given.nonce = nonce_;
  given.jwt = connect_.jwt;
  given.proxy = state_.proxy;
  given.address = state_.remote.ip;
  given.connection_type = state_.connection_type;
  if (const auto& peer = connection().tls_peer())
    given.certificate_names = certificate_names(*peer);
  return given;
}

void LeafSession::authenticate() {
  const auto authenticator = context_.authenticator(state_.connection_type);
  // Trusted proxies are a server-wide setting, so the client authenticator verifies the proxy.
  const auto proxy =
      context_.clients().rules()->authenticator->proxy_of(connect_.proxy_signature, nonce_);
  if (!proxy) return reject_login(proxy_auth_failure(nullptr, CloseReason::proxy_not_trusted));
  state_.proxy = *proxy;

  if (authenticator->trusted() != nullptr) {
    pause_parsing();
    return start_login(OperatorAccounts::Fetch::cached_only);
  }

  const Credentials given = credentials();
  if (allows_anonymous(*authenticator, *settings_, given)) {
    // No authentication is configured, so credentials are ignored.
    AccountTable& accounts = context_.clients().accounts();
    const std::string& name = settings_->account;
    return finish_connect(
        {Identity{.user = connect_.user,
                  .account = name.empty() ? &accounts.global() : &accounts.add(name)}});
  }
  if (!authenticator->is_slow(given)) return request_admission(authenticator->authenticate(given));

  // Operations after CONNECT wait for the result. If a reload replaces the authenticator,
  // authentication is repeated.
  pause_parsing();
  const auto check = [authenticator, given, to = destination(), &worker = worker()] {
    worker.post([=, identity = authenticator->authenticate(given)](Worker&) {
      if (to->endpoint == nullptr) return;  // already closed
      auto& session = static_cast<LeafSession&>(*to->endpoint);
      const bool is_current =
          session.context_.authenticator(session.state_.connection_type) == authenticator;
      is_current ? session.request_admission(identity) : session.authenticate();
    });
  };
  worker().all().background().submit(check, state_.remote.ip + " " + given.user);
}

// Requests the decision of the auth callout service, if one is configured, as for clients.
// Operations after CONNECT wait for it.
void LeafSession::request_admission(const std::optional<Identity>& identity) {
  if (is_closed()) return;
  Clients& clients = context_.clients();
  const auto authenticator = context_.authenticator(state_.connection_type);
  auto callout = make_callout_request(credentials(), identity, *authenticator, *clients.rules());
  if (!callout) {
    return finish_connect(
        admit_without_callout(identity, *authenticator, clients.accounts(), nullptr));
  }

  pause_parsing();
  AuthorizationRequest& request = callout->request;
  request.client.id = state_.id;
  request.client.name = request.connect.name = connect_.name;
  request.client.kind = "Leafnode";
  request.connect.version = connect_.version;
  request.connect.protocol = connect_.protocol;
  request.tls = describe(connection().tls_peer());

  clients.callout().authenticate(
      *std::move(callout), [to = destination(), &worker = worker()](const Admission& admission) {
        worker.post([to, admission](Worker&) {
          if (to->endpoint == nullptr) return;  // already closed
          static_cast<LeafSession&>(*to->endpoint).finish_connect(admission);
        });
      });
}

// Authenticates in operator mode, as for clients. Unknown accounts are fetched. Operations after
// CONNECT wait for the result.
void LeafSession::start_login(OperatorAccounts::Fetch fetch) {
  const bool is_cached = fetch == OperatorAccounts::Fetch::cached_only;
  BackgroundThread& queue = is_cached ? worker().all().background() : worker().all().fetch_thread();
  queue.submit([trusted = context_.clients().rules()->authenticator->trusted(),
                given = credentials(),
                fetch,
                to = destination(),
                &worker = worker()] {
    worker.post([to, login = authenticate_jwt(*trusted, given, fetch)](Worker&) {
      if (to->endpoint == nullptr) return;  // already closed
      static_cast<LeafSession&>(*to->endpoint).finish_login(login);
    });
  });
}

void LeafSession::finish_login(const JwtLogin& login) {
  if (is_closed()) return;
  if (login.needs_fetch) return start_login(OperatorAccounts::Fetch::allow_blocking);
  if (is_outdated(login)) return start_login(OperatorAccounts::Fetch::cached_only);
  if (!login.identity) {
    login.logs_as_error ? log::error("{} - {}", label(), login.error)
                        : log::debug("{} - {}", label(), login.error);
  }
  request_admission(login.identity);
}

void LeafSession::finish_connect(const Admission& admission) {
  if (is_closed()) return;
  if (!admission.identity) {
    reject_login(admission.failure);
  } else if (admission.identity->proxy_required && state_.proxy.empty()) {
    reject_login(proxy_auth_failure(nullptr, CloseReason::proxy_required));
  } else {
    accept(*admission.identity);
  }
  if (!is_closed() && is_parsing_paused()) resume();
}

void LeafSession::reject_login(const AuthFailure& failure) {
  log::error("{} - authentication error", label());
  state_.user = connect_.nkey.empty() ? connect_.user : connect_.nkey;
  state_.name = connect_.name;
  if (account_ == nullptr) state_.account = "N/A";  // as in nats-server
  context_.clients().notify_auth_failure(snapshot(), failure);
  close(failure.reason, "Authorization Violation");
}

// ---- binding to an account

void LeafSession::bind(Account& account, const LeafPermissions::Rules& rules) {
  const std::int64_t max_leafs = account.settings()->rules.limits.max_leafnodes;
  if (const std::int64_t leafs = ++account.leafs();
      max_leafs >= 0 && leafs + account.remote_leafs() > max_leafs) {
    --account.leafs();
    return void(reject(CloseReason::max_account_connections_exceeded,
                       "maximum account active connections exceeded"));
  }

  parser().require_connect(false);
  account_ = &account;
  state_.account = account.name();
  state_.name = peer_.server;
  state_.connected = true;
  mappings_ = account.settings()->mappings;

  LeafPermissions::Rules all_rules = rules;
  all_rules.system = &account == &context_.clients().accounts().system();
  leaf_permissions_ = std::make_shared<const LeafPermissions>(all_rules);
  destination()->leaf = std::make_shared<const LeafPeerInfo>(
      LeafPeerInfo{peer_info_.hub, peer_info_.cluster, leaf_permissions_->allowed_out()});
  destination()->name = std::make_shared<const std::string>(peer_.server);
  destination()->supports_tracing =
      (dialed_ ? hub_->proto : connect_.protocol) >= nats::kServerProtocol;

  peer_.to = destination();
  peer_.account = &account;
  if (const auto old = context_.table().add(peer_)) {
    context_.close(*old,
                   CloseReason::duplicate_remote_leafnode_connection,
                   to_string(CloseReason::duplicate_remote_leafnode_connection));
    log::warn("{} - Replacing connection from same server", label());
  }

  log_jetstream(all_rules.system);
  exchange_interest();
  keepalive().start();
  context_.hooks().connected(snapshot());
}

// Sends the second INFO, if this is the accepting side, and all interest.
void LeafSession::exchange_interest() {
  if (!dialed_) {
    nats::ServerInfo info = context_.info();
    info.client_id = state_.id;
    if (permissions_ != nullptr) {
      info.import_permissions = to_info_permissions(permissions_->rules().subscribe);
      info.export_permissions = to_info_permissions(permissions_->rules().publish);
    }
    info.remote_account = account_->name();
    info.is_system_account = account_ == &context_.clients().accounts().system();
    info.connect_info = true;
    send_line(info_line(nats::to_json(info).dump()));
  }

  if (interest_sender_ != nullptr) interest_sender_->stop();
  interest_sender_ = std::make_shared<LeafInterestSender>(
      worker(),
      context_.dispatcher().interest(),
      LeafInterestSender::Recipient{destination(), leaf_permissions_, isolated_},
      [this](std::string_view lines) { write(lines); });
  interest_sender_->start(*account_, permanent_interest());
}

// Returns the subjects that are requested from the peer regardless of subscribers.
std::vector<std::string> LeafSession::permanent_interest() const {
  std::vector<std::string> always = {context_.loop_subject(*account_)};
  // Sources of subject mappings, regardless of interest in their destinations.
  for (const Mapping& mapping : account_->settings()->rules.mappings)
    always.push_back(mapping.source);
  // Replies to requests of remote clusters, which have the gateways' reply prefixes.
  // Source: nats-server server/leafnode.go (initLeafNodeSmapAndSendSubs)
  if (context_.dispatcher().routed_replies().enabled()) {
    always.push_back(std::string(kLegacyRoutedReplies) + "*.>");
    always.push_back(std::string(kRoutedReplies) + ">");
  }
  return always;
}

// Logs the same lines as a nats-server without JetStream.
void LeafSession::log_jetstream(bool system) {
  if (system) {
    log::info("{} - System account connected from {}{}",
              label(),
              peer_.server,
              peer_info_.cluster.empty() ? std::string() : "/" + peer_info_.cluster);
    log::info("{} - JetStream not extended, domains differ", label());
  } else {
    log::info("{} - JetStream using domains: local \"\", remote \"{}\"",
              label(),
              dialed_ ? hub_->domain : connect_.domain);
  }
}

}  // namespace broker
