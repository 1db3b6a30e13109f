// SPDX-License-Identifier: Apache-2.0
#include "broker/cluster/cluster.h"

#include "broker/log/log.h"

#include <algorithm>

namespace broker {

namespace {

void warn_if_insecure(const ClusterSettings& settings) {
  if (!settings.tls || !settings.tls->insecure) return;
  log::warn(
      "TLS certificate chain and hostname of solicited routes will not be verified. DO NOT USE IN "
      "PRODUCTION!");
}

}  // namespace

Cluster::Cluster(ServerContext context,
                 ClusterIdentity identity,
                 ClusterSettings settings,
                 std::function<void()> changed)
    : mesh_(context, std::move(identity), std::move(settings)),
      control_worker_(context.workers.at(0)),
      connector_(std::make_unique<RouteConnector>(control_worker_, mesh_)) {
  mesh_.set_hooks({
      .changed = std::move(changed),
      .ended =
          [this](const ClosedRoute& end) {
            control_worker_.post([this, end](Worker&) { connector_->on_route_closed(end); });
          },
      .gossip_received =
          [this](const nats::ServerInfo& info) {
            control_worker_.post([this, info](Worker&) { connector_->on_gossip(info); });
          },
      .incomplete =
          [this](const RouteTarget& target) {
            control_worker_.post([this, target](Worker&) { connector_->complete(target); });
          },
  });
}

Cluster::~Cluster() = default;

base::Result<void> Cluster::listen() {
  const auto settings = mesh_.settings();
  listener_ = TRY(
      Listener::open(control_worker_.loop(), settings->host, settings->port, [this](Socket socket) {
        mesh_.context().workers.open_connection(
            std::move(socket), [this](Worker& worker, Socket opened) {
              RouteSession::make(worker, mesh_, std::move(opened), std::nullopt);
            });
      }));
  mesh_.set_address(listener_->address());
  return {};
}

void Cluster::start() {
  log::info("Cluster name is {}", mesh_.name());
  if (mesh_.has_dynamic_name()) {
    log::warn("Cluster name was dynamically generated, consider setting one");
  }
  log::info("Listening for route connections on {}",
            nats::HostPort{mesh_.settings()->host, address().port}.text());
  warn_if_insecure(*mesh_.settings());
  control_worker_.post([this](Worker&) { connector_->start(); });
}

void Cluster::stop() {
  control_worker_
      .call([this](Worker&) {
        connector_->stop();
        listener_.reset();
      })
      .get();
  log::debug("Route accept loop exiting..");
}

void Cluster::reload(ClusterSettings settings) {
  const auto before = mesh_.settings();
  mesh_.rename(settings.name);
  settings.host = before->host;
  settings.port = before->port;
  warn_if_insecure(settings);
  mesh_.set_settings(std::move(settings));
  mesh_.update_routes(before);
  control_worker_.post([this, before](Worker&) { connector_->reload(*before); });
}

void Cluster::broadcast(const std::string& line) const {
  for (const Peer& peer : mesh_.table().all())
    mesh_.send_line(peer, line);
}

bool Cluster::has_server(std::string_view name) const {
  const auto peers = mesh_.table().all();
  return std::any_of(
      peers.begin(), peers.end(), [&](const Peer& peer) { return peer.info.server_name == name; });
}

ClusterState Cluster::state() const {
  return {mesh_.name(),
          connect_urls(mesh_),
          websocket_urls(mesh_),
          leafnode_urls(mesh_),
          mesh_.table().size()};
}

}  // namespace broker
