// SPDX-License-Identifier: Apache-2.0
#include "broker/cluster/route_connector.h"

#include "broker/cluster/gossip.h"
#include "broker/cluster/route_session.h"
#include "broker/dispatch/reconnector.h"
#include "broker/log/log.h"

#include <algorithm>
#include <random>

namespace broker {

namespace {

std::string address_key(const nats::Url& url) {
  return url.address().text();
}

}  // namespace

// A route that is being dialed.
class RouteConnector::Route final : public Reconnector {
 public:
  // `reconnect`: the route was connected before.
  Route(RouteConnector& connector, RouteTarget target, bool reconnect)
      : Reconnector(connector.worker_),
        connector_(connector),
        mesh_(connector.mesh_),
        target_(std::move(target)),
        reconnect_(reconnect) {}

 private:
  Attempt next_attempt() override {
    if (!select_account()) return {};
    const auto settings = mesh_.settings();
    return {.urls = {target_.url},
            .error_reports =
                reconnect_ ? settings->reconnect_error_reports : settings->connect_error_reports};
  }

  // Selects the account that the connection will serve. Returns false if the pool to that server is
  // complete.
  bool select_account() {
    target_.account.clear();
    if (target_.server_id.empty() || !mesh_.table().has(target_.server_id)) return true;
    const auto missing = mesh_.missing(target_.server_id);
    if (missing.empty()) return false;
    // Choose at random, so that an account that is always rejected does not block the others.
    std::uniform_int_distribution<std::size_t> any(0, missing.size() - 1);
    target_.account = missing[any(connector_.worker_.random())].account;
    return true;
  }

  void log_dial(const nats::Url& url) const override {
    log::debug("Trying to connect to route on {} ({})", address_key(url), address_key(url));
  }

  void connected(const nats::Url&, Socket socket) override {
    mesh_.context().workers.open_connection(
        std::move(socket), [&mesh = mesh_, target = target_](Worker& worker, Socket opened) {
          RouteSession::make(worker, mesh, std::move(opened), target);
        });
  }

  std::string failure_text(const nats::Url&, const base::Error& error) const override {
    return fmt::format("Error trying to connect to route (attempt {}): {}", attempts(), error.what);
  }

  std::optional<base::nanoseconds> retry_delay() override {
    const auto settings = mesh_.settings();
    if (!target_.configured && attempts() > settings->connect_retries) return std::nullopt;
    return default_delay(settings->connect_backoff);
  }

  void ended() override { connector_.pending_.erase(address_key(target_.url)); }

  RouteConnector& connector_;
  Mesh& mesh_;
  RouteTarget target_;
  const bool reconnect_;
};

RouteConnector::RouteConnector(Worker& worker, Mesh& mesh) : worker_(worker), mesh_(mesh) {}

RouteConnector::~RouteConnector() = default;

void RouteConnector::start() {
  for (const nats::Url& url : mesh_.settings()->routes)
    solicit({url, true}, {}, false);
}

void RouteConnector::stop() {
  stopped_ = true;
  pending_.clear();
}

void RouteConnector::reload(const ClusterSettings& before) {
  const auto settings = mesh_.settings();
  for (const nats::Url& url : before.routes) {
    if (std::ranges::contains(settings->routes, url)) continue;
    pending_.erase(address_key(url));
    for (const Peer& peer : mesh_.table().connections()) {
      if (std::ranges::contains(peer.configured, url))
        mesh_.close(peer, CloseReason::route_removed);
    }
  }

  // Added routes come last: one may have the address of a removed route, with a different password.
  for (const nats::Url& url : settings->routes) {
    if (!std::ranges::contains(before.routes, url)) solicit({url, true}, {}, false);
  }
}

void RouteConnector::on_gossip(const nats::ServerInfo& info) {
  if (mesh_.table().has(info.server_id)) return;
  const auto url = dial_address(info);
  if (const auto found = pending_.find(address_key(url)); found != pending_.end()) {
    if (found->second->is_waiting()) found->second->start(jitter());
  } else if (!is_configured(*mesh_.settings(), url)) {
    solicit({url, false}, jitter(), false);
  }
}

void RouteConnector::complete(const RouteTarget& target) {
  if (mesh_.missing(target.server_id).empty()) return;
  const bool peer_dials = target.server_id < mesh_.identity().server_id &&
                          mesh_.table().has_accepted_connection(target.server_id);
  solicit(target, peer_dials ? nats::kRouteConnectDelay : base::nanoseconds(0), false);
}

void RouteConnector::on_route_closed(const ClosedRoute& closed) {
  if (closed.peer && !closed.server_left) return on_route_lost(closed);
  if (closed.peer) {
    // Several configured routes may lead to one server. Each is dialed separately again.
    for (const nats::Url& url : closed.peer->configured) {
      solicit({url, true}, nats::kRouteConnectDelay + jitter(), true);
    }
    // An implicit route that was closed right after connecting is not retried, to avoid an endless
    // loop.
    if (closed.peer->configured.empty() && closed.dialed &&
        closed.lived > nats::kRouteConnectDelay) {
      solicit(*closed.dialed, jitter(), true);
    }
    return;
  }

  if (!closed.dialed) return;
  // The pool slot was taken by another connection; other slots may be free.
  if (closed.cause == ClosedRoute::Cause::duplicate && !closed.dialed->server_id.empty())
    return complete(*closed.dialed);
  if (closed.cause != ClosedRoute::Cause::lost || !closed.dialed->configured) return;
  solicit(*closed.dialed, nats::kRouteConnectDelay + jitter(), false);
}

// Handles the loss of one of several connections to a server.
void RouteConnector::on_route_lost(const ClosedRoute& closed) {
  RouteTarget target;
  if (!closed.peer->configured.empty()) {
    target = {.url = closed.peer->configured.front(), .configured = true};
  } else if (closed.dialed) {
    target = *closed.dialed;
  } else {
    return;  // the peer dialed it and reconnects
  }
  target.server_id = closed.peer->info.server_id;

  // Use the delay of a full disconnect, because the other connections may be about to close, too. A
  // connection that was closed right after connecting is also delayed.
  const bool wait = target.configured || closed.lived < nats::kRouteConnectDelay;
  solicit(target, (wait ? nats::kRouteConnectDelay : base::nanoseconds(0)) + jitter(), true);
}

void RouteConnector::solicit(const RouteTarget& target, base::nanoseconds after, bool reconnect) {
  if (stopped_) return;
  if (reconnect)
    log::debug("Attempting reconnect for solicited route \"{}\"", target.url.redacted());
  if (target.configured && !std::ranges::contains(mesh_.settings()->routes, target.url)) return;
  if (is_own_address(target.url)) {
    log::debug("Detected route to self, ignoring \"{}\"", target.url.redacted());
    return;
  }
  auto& route = pending_[address_key(target.url)];
  if (route != nullptr) return;
  route = std::make_unique<Route>(*this, target, reconnect);
  route->start(after);
}

// Compares the address only. Other routes to this server are detected by the server ID in INFO.
bool RouteConnector::is_own_address(const nats::Url& url) const {
  return url.port == mesh_.address().port && url.host == mesh_.settings()->host;
}

base::nanoseconds RouteConnector::jitter() {
  return worker_.jitter(nats::kRouteConnectMaxJitter);
}

}  // namespace broker
