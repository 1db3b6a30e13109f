// SPDX-License-Identifier: Apache-2.0
#include "broker/gateway/gateway_connector.h"

#include "broker/dispatch/reconnector.h"
#include "broker/gateway/outbound_gateway.h"
#include "broker/log/log.h"

#include <algorithm>

#include <fmt/format.h>

namespace broker {

// A gateway that is being dialed.
class GatewayConnector::Gateway final : public Reconnector {
 public:
  // `reconnect`: the cluster was connected before.
  Gateway(GatewayConnector& connector, const KnownCluster& cluster, bool reconnect)
      : Reconnector(connector.worker_),
        connector_(connector),
        context_(connector.context_),
        cluster_(cluster.name),
        configured_(cluster.configured),
        reconnect_(reconnect) {}

 private:
  Attempt next_attempt() override {
    const auto known = context_.known().find(cluster_);
    if (!known) return {};
    const GatewaySettings& settings = context_.settings();
    Attempt attempt{.urls = known->urls,
                    .error_reports = reconnect_ ? settings.reconnect_error_reports
                                                : settings.connect_error_reports};
    std::shuffle(attempt.urls.begin(), attempt.urls.end(), connector_.worker_.random());
    return attempt;
  }

  void log_dial(const nats::Url& url) const override {
    const auto text = fmt::format("Connecting to {} (attempt {})", describe(url), attempts());
    is_reported() ? log::info("{}", text) : log::debug("{}", text);
  }

  void connected(const nats::Url& url, Socket socket) override {
    context_.server_context().workers.open_connection(
        std::move(socket),
        [&context = context_, url, cluster = cluster_](Worker& worker, Socket opened) {
          OutboundGateway::make(worker, context, std::move(opened), cluster, url);
        });
  }

  std::string failure_text(const nats::Url& url, const base::Error& error) const override {
    return fmt::format(
        "Error connecting to {} (attempt {}): {}", describe(url), attempts(), error.what);
  }

  // `explicit gateway "B" (host:port) at host:port`, as in nats-server's log.
  std::string describe(const nats::Url& url) const {
    const std::string address = url.address().text();
    return fmt::format("{} gateway \"{}\" ({}) at {}",
                       configured_ ? "explicit" : "implicit",
                       cluster_,
                       address,
                       address);
  }

  std::optional<base::nanoseconds> retry_delay() override {
    const GatewaySettings& settings = context_.settings();
    if (configured_ || attempts() <= settings.connect_retries ||
        context_.table().has_inbound(cluster_)) {
      return default_delay(settings.connect_backoff);
    }
    context_.known().remove(cluster_);
    return std::nullopt;
  }

  void ended() override { connector_.pending_.erase(std::string(cluster_)); }

  GatewayConnector& connector_;
  GatewayContext& context_;
  const std::string cluster_;
  const bool configured_;
  const bool reconnect_;
};

GatewayConnector::GatewayConnector(Worker& worker, GatewayContext& context)
    : worker_(worker), context_(context), first_dial_(worker.loop()) {}

GatewayConnector::~GatewayConnector() = default;

void GatewayConnector::start() {
  first_dial_.start(nats::kGatewayFirstDial, [this] {
    for (const KnownCluster& known : context_.known().all()) {
      if (known.configured) solicit(known.name, {}, false);
    }
  });
}

void GatewayConnector::stop() {
  stopped_ = true;
  first_dial_.stop();
  pending_.clear();
}

void GatewayConnector::found(const std::string& cluster) {
  solicit(cluster, {}, false);
}

void GatewayConnector::lost(const std::string& cluster) {
  const auto known = context_.known().find(cluster);
  if (!known) {
    log::debug("Gateway \"{}\" not in configuration, not attempting reconnect", cluster);
    return;
  }
  log::debug("Attempting reconnect for gateway \"{}\"", cluster);
  const base::nanoseconds delay =
      known->configured ? nats::kRouteConnectDelay : base::nanoseconds(0);
  solicit(cluster, delay + worker_.jitter(nats::kRouteConnectMaxJitter), true);
}

void GatewayConnector::solicit(const std::string& cluster,
                               base::nanoseconds after,
                               bool reconnect) {
  const auto known = context_.known().find(cluster);
  if (stopped_ || !known || context_.table().has_outbound(cluster)) return;
  auto& gateway = pending_[cluster];
  if (gateway != nullptr) return;
  gateway = std::make_unique<Gateway>(*this, *known, reconnect);
  gateway->start(after);
}

}  // namespace broker
