// SPDX-License-Identifier: Apache-2.0
#include "actions/clients/disconnect_timer.h"

#include "base/wait.h"
#include "clients/traffic_pause.h"

#include <algorithm>
#include <utility>

namespace actions {

DisconnectTimer::DisconnectTimer(const Context& context,
                                 FetchConnz fetch_connz,
                                 base::nanoseconds patience)
    : context_(context), fetch_connz_(std::move(fetch_connz)), patience_(patience) {}

base::Result<void> DisconnectTimer::wait_for_gap(const nats::ConnInfo& client) {
  const auto interval = clients::message_interval(client);
  if (!interval) return {};
  return *interval <= clients::kMaxPredictedInterval ? predict_gap(client, *interval)
                                                     : observe_gap(client, *interval);
}

// Both times are the server's, so clock skew does not matter.
std::optional<base::nanoseconds> DisconnectTimer::fetch_idle_time(
    const nats::ConnInfo& client) const {
  const auto response = fetch_connz_(base::Json::object({{"cid", client.cid}}));
  if (!response) return std::nullopt;
  const auto connz = nats::Connz::from_json(*response);
  if (!connz || connz->connections.empty()) return std::nullopt;
  return connz->now - connz->connections.front().last_activity;
}

base::Result<void> DisconnectTimer::predict_gap(const nats::ConnInfo& client,
                                                base::nanoseconds interval) const {
  constexpr int kMaxAttempts = 3;
  for (int attempt = 1;; ++attempt) {
    const auto requested = context_.clock.now();
    const auto idle = fetch_idle_time(client);
    const auto round_trip = context_.clock.now() - requested;
    if (!idle || round_trip > interval) return {};  // or the server is too far away
    // While the server is busy, its timing is irregular and a reconnect is slow.
    const bool is_irregular = round_trip > interval / 4 || *idle > interval;
    if (is_irregular && attempt < kMaxAttempts) continue;
    if (clients::has_fallen_silent(interval, *idle)) return {};
    return context_.pause(clients::delay_until_pause(interval, *idle + round_trip));
  }
}

base::Result<void> DisconnectTimer::observe_gap(const nats::ConnInfo& client,
                                                base::nanoseconds interval) {
  if (patience_ <= base::nanoseconds::zero()) return {};
  const auto is_in_gap = [&] {
    const auto requested = context_.clock.now();
    const auto idle = fetch_idle_time(client);
    return !idle || clients::is_between_messages(interval, *idle, context_.clock.now() - requested);
  };
  const auto started = context_.clock.now();
  const base::Wait wait{.timeout = std::min(patience_, 2 * interval),
                        .interval = clients::kHandlingTime};
  TRY(base::wait_until(wait, is_in_gap));
  patience_ -= context_.clock.now() - started;
  return {};
}

}  // namespace actions
