// SPDX-License-Identifier: Apache-2.0
#include "broker/gateway/gateways.h"

#include "broker/gateway/inbound_gateway.h"
#include "broker/log/log.h"

#include <algorithm>

namespace broker {

Gateways::Gateways(ServerContext context, GatewayIdentity identity, GatewaySettings settings)
    : context_(context, std::move(identity), std::move(settings)),
      control_worker_(context.workers.at(0)),
      connector_(std::make_unique<GatewayConnector>(control_worker_, context_)) {
  context_.set_hooks({
      .found =
          [this](const std::string& cluster) {
            control_worker_.post([this, cluster](Worker&) { connector_->found(cluster); });
          },
      .lost =
          [this](const std::string& cluster) {
            control_worker_.post([this, cluster](Worker&) { connector_->lost(cluster); });
          },
      .send_to_routes =
          [this](const std::string& line) {
            if (Cluster* cluster = cluster_) cluster->broadcast(line);
          },
      .is_member =
          [this](const std::string& name) {
            const Cluster* cluster = cluster_;
            return cluster != nullptr && cluster->has_server(name);
          },
  });

  context.dispatcher.routed_replies().set_up(context_.settings().name,
                                             context_.identity().server_id);
  context.dispatcher.set_gateways(context_);
}

Gateways::~Gateways() = default;

base::Result<void> Gateways::listen() {
  const GatewaySettings& settings = context_.settings();
  listener_ = TRY(
      Listener::open(control_worker_.loop(), settings.host, settings.port, [this](Socket socket) {
        context_.server_context().workers.open_connection(
            std::move(socket), [this](Worker& worker, Socket opened) {
              InboundGateway::make(worker, context_, std::move(opened));
            });
      }));
  context_.set_address(listener_->address());

  log::info("Gateway name is {}", settings.name);
  log::info("Listening for gateways connections on {}",
            nats::HostPort{settings.host, address().port}.text());
  if (settings.advertise.empty()) {
    log::info("Address for gateway \"{}\" is {}", settings.name, url());
  } else {
    log::info("Advertise address for gateway \"{}\" is set to {}", settings.name, url());
  }

  const auto is_insecure = [](const auto& each) { return each.tls && each.tls->insecure; };
  if (is_insecure(settings) ||
      std::any_of(settings.remotes.begin(), settings.remotes.end(), is_insecure)) {
    log::warn(
        "TLS certificate chain and hostname of solicited gateways will not be verified. DO NOT USE "
        "IN PRODUCTION!");
  }

  context_.add_url(url());
  return {};
}

void Gateways::join(Cluster& cluster) {
  cluster_ = &cluster;
  cluster.set_gateways({
      .url = url(),
      .joined = [this](const Peer& peer) { on_joined(peer); },
      .left =
          [this](const Peer& peer) {
            if (!peer.info.gateway_url.empty()) context_.remove_url(peer.info.gateway_url);
          },
      .opened =
          [this](const Peer& peer) {
            context_.server_context().dispatcher.routed_replies().add_server(peer.info.server_id,
                                                                             peer.to);
          },
      .closed =
          [this](const Peer& peer) {
            context_.server_context().dispatcher.routed_replies().remove(*peer.to);
          },
      .gossip_received = [this](const nats::ServerInfo& info) { context_.on_gossip(info); },
  });
}

void Gateways::start() {
  control_worker_.post([this](Worker&) { connector_->start(); });
}

void Gateways::stop() {
  context_.start_shutdown();
  control_worker_
      .call([this](Worker&) {
        connector_->stop();
        listener_.reset();
      })
      .get();
  log::debug("Gateway accept loop exiting..");
}

void Gateways::account_added(Account& account) {
  context_.server_context().workers.post_all([&account](Worker& worker) {
    for_each_gateway(worker, [&](GatewaySession& session) { session.account_added(account); });
  });
}

void Gateways::on_joined(const Peer& peer) {
  if (!peer.info.gateway_url.empty()) context_.add_url(peer.info.gateway_url);
  for (const std::string& line : context_.gossip_for_route())
    cluster_.load()->send_line(peer, line);
}

}  // namespace broker
