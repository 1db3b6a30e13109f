// SPDX-License-Identifier: Apache-2.0
#include "broker/cluster/route_session.h"

#include "broker/accounts/pending_responses.h"
#include "broker/cluster/gossip.h"
#include "broker/cluster/route_authorization.h"
#include "broker/log/log.h"
#include "broker/protocol/lines.h"
#include "broker/protocol/writer.h"
#include "broker/s2/transport.h"
#include "broker/subjects/subject.h"

#include <fmt/format.h>

namespace broker {

namespace {

constexpr std::size_t kNonceLength = 15;

SessionLimits make_session_limits(const Mesh& mesh, const ClusterSettings& settings) {
  SessionLimits limits;
  limits.parser = server_parser_limits(mesh.identity().max_control_line);
  limits.max_pending = mesh.identity().max_pending;
  if (settings.write_deadline) limits.write_deadline = *settings.write_deadline;
  limits.write_timeout = settings.write_timeout.value_or(WriteTimeout::retry);
  limits.keepalive = {nats::kFirstRoutePing, settings.ping_interval, settings.ping_max};
  limits.keepalive.first_ping = std::min(limits.keepalive.first_ping, settings.ping_interval);
  return limits;
}

InterestRegistry::Origins origins_for(const nats::ServerInfo& info) {
  if (!info.lnoc) return InterestRegistry::Origins::merged;
  return info.lnocu ? InterestRegistry::Origins::separate : InterestRegistry::Origins::if_unique;
}

}  // namespace

RouteSession& RouteSession::make(Worker& worker,
                                 Mesh& mesh,
                                 Socket socket,
                                 std::optional<RouteTarget> dialed) {
  const auto settings = mesh.settings();
  SessionParams params{.worker = worker,
                       .link = std::move(socket),
                       .id = ++mesh.context().ids,
                       .kind = ConnectionHandle::Kind::route,
                       .limits = make_session_limits(mesh, *settings)};
  auto session =
      std::unique_ptr<RouteSession>(new RouteSession(std::move(params), mesh, std::move(dialed)));
  RouteSession& route = *session;
  worker.add_endpoint(std::move(session));
  route.start();
  return route;
}

RouteSession::RouteSession(SessionParams params, Mesh& mesh, std::optional<RouteTarget> dialed)
    : Session(std::move(params)),
      mesh_(mesh),
      settings_(mesh.settings()),
      dialed_(std::move(dialed)),
      slot_{.account = dialed_ ? dialed_->account : std::string()},
      interest_sender_(
          std::make_shared<RouteInterestSender>(worker(),
                                                mesh.context().dispatcher.interest(),
                                                RoutePermission(settings_->import_permissions),
                                                [this](std::string_view lines) { write(lines); })),
      remote_(mesh.context().dispatcher, destination()),
      export_(settings_->export_permissions),
      auth_timer_(worker().loop()),
      tls_(mesh.tls()),
      tls_timer_(worker().loop()),
      handshake_timeout_(worker().loop()),
      start_time_(worker().loop().now()) {}

RouteSession::~RouteSession() = default;

void RouteSession::start() {
  log::info("{} - Route connection created", label());
  authorized_ = dialed_.has_value() || !needs_route_auth(*settings_);
  if (tls_ == nullptr) {
    start_handshake();
  } else {
    secure({tls_, dialed_ ? std::optional(dialed_->url.host) : std::nullopt});
    tls_timer_.start(tls_->settings().timeout, [this] { close_tls_timeout(); });
  }
  begin();
}

// Routes start with the TLS handshake: unlike for clients, INFO is sent encrypted. Observed on 2.10
// and 2.15. Source: nats-server server/route.go (createRoute)
void RouteSession::on_tls() {
  tls_timer_.stop();
  start_handshake();
}

void RouteSession::start_handshake() {
  if (dialed_) send_connect();
  if (!awaits_info()) send_info();
  if (!authorized_) {
    parser().require_connect(true);
    auth_timer_.start(settings_->auth_timeout, [this] {
      close(CloseReason::authentication_timeout, "Authentication Timeout");
    });
  }

  if (!is_compression_enabled(settings_->compression.mode)) return keepalive().start();
  // PINGs start after the compression negotiation: the peer may already expect compressed data.
  handshake_timeout_.start(settings_->ping_interval * (settings_->ping_max + 1),
                           [this] { close(CloseReason::stale_connection, "Stale Connection"); });
}

// Returns whether the dialing side must receive the peer's INFO before it sends its own. This is
// the case if a pool or compression is configured, which both depend on the peer.
// Source: nats-server server/route.go (createRoute)
bool RouteSession::awaits_info() const {
  const bool pooled = settings_->pool.enabled() && slot_.account.empty();
  return dialed_ && (pooled || is_compression_enabled(settings_->compression.mode));
}

void RouteSession::send_connect() {
  log::debug("{} - Route connect msg sent", label());
  send_line(connect_line(to_json(mesh_.connect(*dialed_)).dump()));
}

void RouteSession::send_info() {
  nats::ServerInfo info = mesh_.info();
  info.compression = advertised_mode(settings_->compression, compression_);
  info.nonce = random_token(kNonceLength);  // not signed by routes
  info.route_pool_idx = slot_.index;
  info.route_account = slot_.account;
  send_line(info_line(to_json(info).dump()));
}

// Flushes pending interest first: replies to the message may depend on it. Resets `tail_`, so that
// every message calls this function instead of appending to the last chunk.
Chunk& RouteSession::allocate_output(std::size_t bytes) {
  interest_sender_->flush();
  Chunk& buffer = Session::allocate_output(bytes);
  tail_ = nullptr;
  return buffer;
}

void RouteSession::deliver(Chunk chunk) {
  interest_sender_->flush();
  Session::deliver(std::move(chunk));
}

void RouteSession::on_operation(const Operation& operation) {
  switch (operation.verb) {
    case Verb::rmsg:
    case Verb::hmsg:
    case Verb::lmsg:
      return on_message(operation);
    case Verb::rs_plus:
    case Verb::rs_minus:
    case Verb::ls_plus:
    case Verb::ls_minus:
      return on_interest(operation);
    case Verb::ping:
      return write(kPong);
    case Verb::pong:
      if (std::exchange(needs_pool_completion_, false)) complete_pool();
      return keepalive().on_pong();
    case Verb::info:
      return on_info(operation);
    case Verb::connect:
      return on_connect(operation);
    case Verb::err:
      return on_err(operation.text);
    default:
      return;  // +OK; the parser accepts no other operation on routes
  }
}

void RouteSession::on_err(std::string_view text) {
  // Expected from newer servers, which always try a dedicated route first: not an error.
  if (text.starts_with(kNoDedicatedRoute)) {
    log::debug("{} - {}", label(), text);
    return close(CloseReason::duplicate_route);
  }
  log::error("{} - Route Error '{}'", label(), text);
  close(CloseReason::parse_error);
}

// ---- interest and messages

void RouteSession::on_interest(Operation operation) {
  if (peer_sends_origins_ && operation.verb == Verb::ls_minus) move_origin(operation);
  if (dedicated_account_ != nullptr) operation.account = dedicated_account_->name();
  Account* account = mesh_.account(operation.account);
  if (account == nullptr) {
    log::debug("{} - Unknown account \"{}\" for remote subject \"{}\"",
               label(),
               operation.account,
               operation.subject);
    return;
  }

  if (operation.verb == Verb::rs_minus || operation.verb == Verb::ls_minus) {
    remote_.remove(*account, {operation.subject, operation.queue, operation.origin});
  } else if (!export_.allows(operation.subject)) {
    log::debug("{} - Can not export \"{}\", ignoring remote subscription request",
               label(),
               operation.subject);
  } else if (is_valid_subject(operation.subject)) {
    remote_.add(*account,
                {operation.subject, operation.queue, operation.origin},
                static_cast<std::int32_t>(operation.number));
  }
  state_.subscriptions = remote_.size();
}

void RouteSession::on_message(const Operation& operation) {
  count_received(operation.body.size());
  if (!operation.same_subject && dedicated_account_ == nullptr)
    message_account_ = mesh_.context().accounts.find(operation.account);
  if (message_account_ == nullptr) return;
  mesh_.context().dispatcher.publish_remote(worker(),
                                            *message_account_,
                                            OutgoingMessage::of(operation),
                                            {*destination(), operation.queues, operation.origin});
}

// ---- closing

void RouteSession::end(ClosedRoute::Cause cause, CloseReason reason) {
  cause_ = cause;
  close(reason);
}

void RouteSession::on_close(CloseReason reason) {
  auth_timer_.stop();
  tls_timer_.stop();
  handshake_timeout_.stop();
  interest_sender_->stop();

  log::info("{} - Router connection closed: {}", label(), to_string(reason));
  if (log::debug_on()) {
    for (const auto& [account, count] : remote_.counts())
      log::debug("{} - Removing {} subscriptions for account \"{}\"", label(), count, account);
  }
  remote_.clear(worker());
  state_.subscriptions = 0;

  ClosedRoute closed{
      .cause = cause_, .dialed = dialed_, .lived = worker().loop().now() - start_time_};
  if (auto removed = mesh_.table().remove(*destination())) {
    closed.peer = std::move(removed->peer);
    closed.server_left = removed->server_left;
    if (mesh_.gateways().closed) mesh_.gateways().closed(*closed.peer);
    if (closed.server_left) {
      if (mesh_.gateways().left) mesh_.gateways().left(*closed.peer);
      mesh_.notify_changed();
    }
  }
  mesh_.notify_closed(closed);
}

std::optional<RouteState> RouteSession::route_state(bool with_subscriptions) const {
  const auto peer = mesh_.table().find(*destination());
  if (!peer) return std::nullopt;
  RouteState state{.session = snapshot(),
                   .remote_id = peer->info.server_id,
                   .remote_name = peer->info.server_name,
                   // True also if this server's own dial was closed as a duplicate.
                   .did_solicit = peer->did_solicit || !peer->configured.empty(),
                   .is_configured = !peer->configured.empty(),
                   .account = slot_.account,
                   .compression = compression_,
                   .import_permissions = peer->info.import_permissions,
                   .export_permissions = peer->info.export_permissions};

  if (with_subscriptions) {
    std::vector<SubscriptionPtr> list;
    for (const auto& [account, subscription] : remote_.all())
      list.push_back(subscription);
    state.session.subscription_list =
        std::make_shared<std::vector<SubscriptionPtr>>(std::move(list));
  }
  return state;
}

void for_each_route(Worker& worker, const std::function<void(RouteSession&)>& callback) {
  for (Endpoint* endpoint : worker.endpoints(ConnectionHandle::Kind::route))
    callback(static_cast<RouteSession&>(*endpoint));
}

// ---- handshake: CONNECT, INFO and compression

void RouteSession::on_connect(const Operation& operation) {
  auto connect = nats::read_route_connect(operation.text);
  if (!connect) return close(CloseReason::protocol_violation);
  // Only clients send `lang`.
  if (!connect->lang.empty()) {
    log::error("{} - attempted to connect to route port", label());
    return close(CloseReason::wrong_port, "attempted to connect to route port");
  }
  if (!connect->gateway.empty()) {
    return close(
        CloseReason::wrong_gateway,
        "Rejecting connection from gateway \"" + connect->gateway + "\" on the Route port");
  }

  peer_connect_ = *connect;
  if (!is_still_authorized()) return reject_login();

  const std::string err = "Rejecting connection, cluster name \"" + connect->cluster +
                          "\" does not match \"" + mesh_.name() + "\"";
  if (!check_cluster_name({connect->cluster, connect->cluster_dynamic, connect->name}, err)) return;

  authorized_ = true;
  auth_timer_.stop();
  parser().require_connect(false);
}

void RouteSession::reject_login() {
  log::error("{} - authentication error", label());
  close(CloseReason::authentication_violation, "Authorization Violation");
}

void RouteSession::on_info(const Operation& operation) {
  auto info = nats::read_server_info(operation.text);
  if (!info) {
    log::error("{} - {}", label(), info.error().what);
    return close(CloseReason::protocol_violation);
  }
  if (!registered_) return on_first_info(*info);
  if (!info->route_account_request.empty()) return on_account_removed_from_pool(*std::move(info));
  if (!info->gateway.empty()) return on_gateway_info(*info);
  const auto peer = mesh_.table().find(*destination());
  if (peer && peer->info.server_id == info->server_id) return on_peer_info_update(*info);
  on_gossip(mesh_, *info);
}

void RouteSession::on_first_info(const nats::ServerInfo& info) {
  if (info.server_id == mesh_.identity().server_id) {
    if (dialed_) log::debug("Detected route to self, ignoring \"{}\"", dialed_->url.redacted());
    return end(ClosedRoute::Cause::self, CloseReason::duplicate_route);
  }
  // The accepting side detects duplicate server names and closes the route, as in nats-server.
  if (!dialed_ && info.server_name == mesh_.identity().server_name) {
    log::error("{} - Remote server has a duplicate name: \"{}\"", label(), info.server_name);
    return close(CloseReason::duplicate_server_name);
  }

  // A peer without a cluster name in INFO has sent it in CONNECT.
  if (!info.cluster.empty() &&
      !check_cluster_name({info.cluster, info.cluster_dynamic, info.server_id}, {}))
    return;
  if (!set_up_compression(info)) return;
  if (assign_pool_slot(info)) register_peer(info);
}

// Handles gossip about a remote cluster.
void RouteSession::on_gateway_info(const nats::ServerInfo& info) {
  if (mesh_.gateways().gossip_received) return mesh_.gateways().gossip_received(info);
  log::error("Received information about gateway \"{}\" from {}, but gateway is not configured",
             info.gateway,
             state_.name.text());
}

// Negotiates compression. Returns false if the peer will send another, compressed INFO, or if the
// route was closed. The dialing side sends CONNECT and INFO uncompressed and compresses everything
// after them; the accepting side compresses from its next INFO on.
// Source: nats-server server/route.go (negotiateRouteCompression); observed on 2.10 and 2.15
bool RouteSession::set_up_compression(const nats::ServerInfo& info) {
  if (!compression_.empty()) return true;
  const ServerCompression& own = settings_->compression;
  auto mode = negotiate_compression(own, info.compression, worker().loop().now() - start_time_);
  if (!mode) {
    log::error("{} - {}", label(), mode.error().what);
    close(CloseReason::protocol_violation, mode.error().what);
    return false;
  }
  compression_ = *std::move(mode);

  if (!is_compression_enabled(own.mode)) return true;
  handshake_timeout_.stop();
  keepalive().start();
  if (!is_compression_enabled(compression_)) return true;
  if (dialed_) send_info();
  change_transport(s2_layer(worker().loop(), level_of(compression_)));
  if (!dialed_) send_info();
  return false;
}

bool RouteSession::check_cluster_name(const PeerCluster& peer, std::string_view err) {
  if (mesh_.reconcile_name(peer.cluster, peer.is_dynamic, peer.server_id) !=
      ClusterName::Verdict::conflict)
    return true;
  log::debug("{} - cluster name from remote server conflicts: \"{}\"", label(), peer.cluster);
  // A conflict with a dynamic name is not an error: the peer reconnects, and one side adopts the
  // other's name.
  if (mesh_.has_dynamic_name()) err = {};
  if (!err.empty()) log::error("{} - {}", label(), err);
  close(CloseReason::cluster_name_conflict, err);
  return false;
}

// Handles an updated INFO of the peer: it entered lame duck mode, or its permissions changed.
void RouteSession::on_peer_info_update(const nats::ServerInfo& info) {
  if (info.lame_duck && mesh_.table().mark_lame_duck(*destination())) mesh_.notify_changed();
  interest_sender_->set_peer_export(RoutePermission(info.export_permissions));
}

// ---- registration in the route pool

bool RouteSession::reject(const std::string& reason) {
  log::error("{} - {}", label(), reason);
  close(CloseReason::protocol_violation, reason);
  return false;
}

// Checks the peer's pool parameters and closes the route if they do not match. Error texts are
// nats-server's. Source: nats-server 2.10 server/route.go (addRoute)
bool RouteSession::assign_pool_slot(const nats::ServerInfo& info) {
  const auto pool = mesh_.pool(info.server_id);
  const int peer_size = info.route_pool_size.value_or(0);
  if (!dialed_) slot_ = {.index = info.route_pool_idx, .account = info.route_account};
  has_pool_ = pool->enabled() && peer_size > 0;
  if (!has_pool_) {
    slot_.index = 0;
    if (slot_.account.empty()) return true;
    // Expected from newer servers, which always try a dedicated route: not an error.
    close(CloseReason::duplicate_route,
          fmt::format("{}\"{}\" between those servers", kNoDedicatedRoute, slot_.account));
    return false;
  }

  if (peer_size != pool->size)
    return reject(fmt::format("Mismatch route pool size: {} vs {}", pool->size, peer_size));
  if (dialed_ && info.route_pool_idx != 0) {
    return reject(
        fmt::format("Route pool index should not be set but is set to {}", info.route_pool_idx));
  }
  if (slot_.index < 0 || slot_.index >= pool->size) {
    return reject(
        fmt::format("Invalid route pool index: {} - pool size is {}", slot_.index, peer_size));
  }
  return slot_.account.empty() || resolve_dedicated_account(*pool);
}

bool RouteSession::resolve_dedicated_account(const RoutePool& pool) {
  dedicated_account_ = mesh_.account(slot_.account);
  if (dedicated_account_ == nullptr) {
    const std::string reason =
        fmt::format("Unable to lookup account \"{}\": account missing", slot_.account);
    log::error("{} - {}", label(), reason);
    close(CloseReason::missing_account, reason);
    return false;
  }
  if (!pool.has_dedicated_route(slot_.account))
    return reject(fmt::format("No route for account \"{}\"", slot_.account));
  message_account_ = dedicated_account_;
  parser().set_dialect(Dialect::account_route);
  destination()->is_dedicated = true;
  return true;
}

// Registers the peer. Closes the route and returns false if it is a duplicate.
bool RouteSession::add_to_table(const nats::ServerInfo& info, bool& is_new) {
  Peer peer{.info = info,
            .to = destination(),
            .ip = state_.remote.ip,
            .dialed_here = dialed_.has_value(),
            .has_pool = has_pool_,
            .slot = slot_};
  if (dialed_ && dialed_->configured) peer.configured.push_back(dialed_->url);
  const auto outcome = mesh_.table().add(peer, has_pool_ ? *info.route_pool_size : 1);
  slot_ = peer.slot;
  is_new = outcome == RouteTable::Outcome::first;
  if (outcome != RouteTable::Outcome::already_connected) return true;

  log::debug("{} - Detected duplicate remote route \"{}\"", label(), info.server_id);
  if (dialed_ && dialed_->configured && !has_pool_) {
    log::debug("Not attempting reconnect for solicited route, already connected to \"{}\"",
               info.server_id);
  }
  end(ClosedRoute::Cause::duplicate, CloseReason::duplicate_route);
  return false;
}

void RouteSession::register_peer(const nats::ServerInfo& info) {
  bool is_new = false;
  if (!add_to_table(info, is_new)) return;
  registered_ = true;
  if (!is_still_authorized())
    return reject_login();  // a reload ran before this route was registered

  server_id_ = info.server_id;
  state_.connected = true;
  state_.name = info.server_name;
  state_.version = info.version;
  destination()->headers = info.headers && mesh_.identity().headers;
  destination()->supports_origins = info.lnoc;
  destination()->supports_tracing = info.proto >= nats::kServerProtocol;
  destination()->name = std::make_shared<const std::string>(info.server_name);
  peer_sends_origins_ = info.lnocu;
  remote_.set_peer_sends_origins(peer_sends_origins_);

  if (awaits_info()) send_info();
  if (interest_sender_->start(
          RoutePermission(info.export_permissions), origins_for(info), carried_accounts()))
    log::debug("{} - Sent local subscriptions to route", label());
  log::debug("{} - Registering remote route \"{}\"{}",
             label(),
             info.server_id,
             slot_.account.empty() ? "" : fmt::format(" for account \"{}\"", slot_.account));

  if (dialed_ && has_pool_) {
    needs_pool_completion_ = true;
    write(kPing);
  }
  if (const auto peer = mesh_.table().find(*destination())) announce_peer(*peer, is_new);
}

// Notifies gateways, peers and clients of a new server or of an additional connection to it.
void RouteSession::announce_peer(const Peer& peer, bool is_new) {
  const GatewayHooks& gateways = mesh_.gateways();
  if (slot_.account.empty() && gateways.opened) gateways.opened(peer);
  if (is_new || !slot_.account.empty()) gossip_peer(mesh_, peer);
  if (!is_new) return;
  if (gateways.joined) gateways.joined(peer);
  mesh_.notify_changed();
}

RouteAccounts RouteSession::carried_accounts() const {
  return has_pool_ ? RouteAccounts(mesh_.pool(server_id_), slot_) : RouteAccounts();
}

void RouteSession::complete_pool() {
  const auto peer = mesh_.table().find(*destination());
  if (!peer) return;
  RouteTarget next = dialed_ ? *dialed_ : RouteTarget{.url = dial_address(peer->info)};
  next.server_id = server_id_;
  mesh_.notify_incomplete_pool(next);
}

// ---- reload

// Returns whether the peer is still authorized. Dialed peers are not checked: they authenticate
// this server. Source: nats-server server/reload.go (reloadAuthorization)
bool RouteSession::is_still_authorized() {
  return dialed_ || is_route_authorized(*mesh_.settings(), peer_connect_, connection().tls_peer());
}

void RouteSession::apply_reload(const ClusterSettings& previous) {
  if (!registered_ || is_closed()) return;
  const auto settings = mesh_.settings();
  if (!is_still_authorized()) return reject_login();
  if (!(settings->compression == previous.compression) &&
      needs_renegotiation(compression_, settings->compression.mode)) {
    return close(CloseReason::client_closed);
  }

  if (settings->import_permissions != previous.import_permissions ||
      settings->export_permissions != previous.export_permissions) {
    update_permissions(*settings);
  }

  if (!has_pool_ || settings->pool == previous.pool) return;
  for (const std::string& account : settings->pool.accounts) {
    if (!previous.pool.has_dedicated_route(account)) remove_from_pool(account);
  }
  interest_sender_->set_accounts(carried_accounts());
  state_.subscriptions = remote_.size();
}

void RouteSession::update_permissions(const ClusterSettings& now) {
  send_line(info_line(to_json(mesh_.info()).dump()));
  export_ = RoutePermission(now.export_permissions);
  remote_.retain(export_);
  state_.subscriptions = remote_.size();
  interest_sender_->set_import(RoutePermission(now.import_permissions));
}

// Moves `account` from the pool to a dedicated route. Both sides clear the interest that they have
// received for it on this connection.
void RouteSession::remove_from_pool(const std::string& account) {
  const int size = mesh_.settings()->pool.size;
  if (!slot_.account.empty() || pool_index(account, size) != slot_.index) return;
  if (const Account* known = mesh_.account(account)) remote_.clear(*known);
  nats::ServerInfo info;
  info.route_pool_size = size;
  info.route_account = account;
  info.route_account_request = mesh_.identity().server_id + account;
  send_line(info_line(to_json(info).dump()));
}

// Handles the peer's request to move an account to a dedicated route, or its confirmation.
void RouteSession::on_account_removed_from_pool(nats::ServerInfo info) {
  if (info.route_account.empty()) return complete_pool();
  const Account* account = mesh_.account(info.route_account);
  if (account == nullptr) {
    log::error("Error looking up account \"{}\": account missing", info.route_account);
    return;
  }

  mesh_.table().remove_from_pool(server_id_, account->name());
  remote_.clear(*account);
  interest_sender_->set_accounts(carried_accounts());
  state_.subscriptions = remote_.size();

  info.route_account.clear();
  send_line(info_line(to_json(info).dump()));
  // The dialing side opens the dedicated route.
  if (dialed_) complete_pool();
}

}  // namespace broker
