// SPDX-License-Identifier: Apache-2.0
#include "cluster/sample_history.h"

#include "cluster/silent_routes.h"
#include "cluster/snapshot_summary.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace cluster {

namespace {

constexpr base::nanoseconds kMaxAuthDuration = std::chrono::seconds(5);
constexpr base::nanoseconds kMaxAgeOfPreviousPoll = std::chrono::seconds(5);

}  // namespace

bool SampleHistory::needs_jetstream(const std::string& server_id, base::Time now) const {
  return server_id != server_id_ || !latest_ || now - latest_->taken >= interval_;
}

void SampleHistory::store_jetstream(JetStreamSample sample, base::nanoseconds interval) {
  if (before_) earlier_.insert(earlier_.begin(), std::move(before_));
  prune(sample.taken);
  before_ = std::move(latest_);
  latest_ = std::make_shared<const JetStreamSample>(std::move(sample));
  interval_ = interval;
}

void SampleHistory::require_jetstream_after(base::Time time) {
  if (latest_ && latest_->requested <= time) interval_ = {};
}

void SampleHistory::clear_jetstream() {
  latest_.reset();
  before_.reset();
  earlier_.clear();
}

bool SampleHistory::needs_auth_results(const nats::Varz& varz, base::Time now) {
  if (std::exchange(auth_results_of_, varz.server_id) != varz.server_id) {
    auth_results_.reset();
    total_connections_.reset();
  }
  if (std::exchange(total_connections_, varz.total_connections) != varz.total_connections ||
      !total_connections_)
    last_connection_ = now;
  if (std::exchange(connections_, varz.connections) != varz.connections) last_connection_ = now;
  // The connection counters do not include leaf nodes.
  return !auth_results_ || varz.leaf["port"].integer() != 0 ||
         now - last_connection_ <= kMaxAuthDuration;
}

std::optional<Clients> SampleHistory::reusable_clients(const nats::Varz& varz,
                                                       base::Time now) const {
  constexpr auto kIntervalPerConnection = std::chrono::milliseconds(2);
  const auto connections = varz.connections.value_or(0);
  const auto fewest = std::min(connections, listed_.connections);
  if (varz.server_id != listed_.server_id || fewest <= kMaxClientsAlwaysListed ||
      now - listed_.time >= kIntervalPerConnection * fewest)
    return std::nullopt;
  auto clients = listed_.clients;
  clients.total += connections - listed_.connections;
  return clients;
}

void SampleHistory::store_clients(const Clients& clients, const nats::Varz& varz, base::Time now) {
  listed_ = {varz.server_id, now, varz.connections.value_or(0), clients};
}

void SampleHistory::prune(base::Time now) {
  // Keeps the oldest sample of each age class, from 2^n to 2^(n+1) milliseconds: it is the next one
  // to enter the class above.
  std::optional<int> older_class;
  std::vector<std::shared_ptr<const JetStreamSample>> kept;
  for (auto at = earlier_.rbegin(); at != earlier_.rend(); ++at) {
    const auto age = std::chrono::duration_cast<base::milliseconds>(now - (*at)->taken);
    const auto age_class =
        std::bit_width(static_cast<std::uint64_t>(std::max<std::int64_t>(age.count(), 0)));
    if (now - (*at)->taken > kHistoryWindow || age_class == older_class) continue;
    older_class = age_class;
    kept.insert(kept.begin(), *at);
  }
  earlier_ = std::move(kept);
}

void SampleHistory::add_durations(Sample& sample) {
  constexpr auto kRouteInterval =
      kMaxRouteSilence + std::chrono::seconds(1);  // polls are not in step
  if (sample.routez &&
      (!recent_routes_ || sample.taken - recent_routes_->taken >= kRouteInterval)) {
    const auto routes =
        std::make_shared<const RouteSample>(RouteSample{sample.taken, *sample.routez});
    earlier_routes_ = recent_routes_ ? recent_routes_ : routes;
    recent_routes_ = routes;
  }
  if (sample.routez) sample.earlier_routes = earlier_routes_;

  if (latest_ && latest_->jsz.meta_cluster && latest_->jsz.meta_cluster->leader.empty()) {
    meta_leader_lost_ = meta_leader_lost_.value_or(latest_->taken);
    sample.without_meta_leader = latest_->taken - *meta_leader_lost_;
  } else {
    meta_leader_lost_.reset();
  }
}

void SampleHistory::complete(Sample& sample) {
  const auto id = sample.varz ? sample.varz->server_id : std::string();
  const auto is_same_process = [&](const auto& data) { return data && data->jsz.server_id == id; };
  if (id != server_id_) {
    previous_poll_.reset();
    recent_routes_.reset();
    meta_leader_lost_.reset();
  }
  if (!is_same_process(latest_)) latest_.reset();
  if (!is_same_process(before_)) before_.reset();
  if (!latest_) earlier_.clear();
  server_id_ = id;

  sample.jetstream = latest_;
  sample.jetstream_before = before_;
  sample.jetstream_earlier = earlier_;
  sample.jetstream_interval = interval_;
  if (auth_results_of_ == id) sample.auth_results = auth_results_;
  if (id.empty()) return;
  add_durations(sample);

  if (!is_same_process(first_))
    first_ = latest_ && latest_->healthz && latest_->healthz->ok() ? latest_ : nullptr;
  sample.jetstream_first = first_;

  if (previous_poll_ && sample.taken - previous_poll_->taken <= kMaxAgeOfPreviousPoll + jsz_effort)
    sample.previous_poll = previous_poll_;
  previous_poll_ = {.taken = sample.taken,
                    .healthy = sample.healthz && sample.healthz->ok(),
                    .newest_route = newest_route(sample)};
}

}  // namespace cluster
