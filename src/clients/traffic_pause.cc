// SPDX-License-Identifier: Apache-2.0
#include "clients/traffic_pause.h"

#include <algorithm>

namespace clients {

namespace {

constexpr auto kMinMessageInterval = std::chrono::milliseconds(1);
constexpr auto kMaxMessageInterval = std::chrono::seconds(1);

base::nanoseconds mean_interval(const nats::ConnInfo& client, std::int64_t messages) {
  return messages < 2 ? base::nanoseconds::max() : (client.last_activity - client.start) / messages;
}

}  // namespace

std::optional<base::nanoseconds> message_interval(const nats::ConnInfo& client) {
  const auto interval = mean_interval(client, std::max(client.in_msgs, client.out_msgs));
  if (interval < kMinMessageInterval || interval > kMaxMessageInterval) return std::nullopt;
  return interval;
}

bool has_pauses(const nats::ConnInfo& client) {
  return mean_interval(client, client.out_msgs) >= kMinMessageInterval;
}

base::nanoseconds delay_until_pause(base::nanoseconds interval, base::nanoseconds idle) {
  // Measured with intervals of 5 ms: 0.04 lost messages per disconnect between 10 % and 40 % of the
  // interval; 0.2 at its start, where the message may be late; up to 1 at its end.
  const auto best = interval / 6;
  return (interval + best - idle % interval) % interval;
}

bool has_fallen_silent(base::nanoseconds interval, base::nanoseconds idle) {
  return idle >= 2 * interval;
}

bool is_between_messages(base::nanoseconds interval,
                         base::nanoseconds idle,
                         base::nanoseconds latency) {
  const auto latest = interval * 3 / 4 - latency;
  if (latest <= kHandlingTime || has_fallen_silent(interval, idle)) return true;
  return idle >= kHandlingTime && idle <= latest;
}

bool is_busy(const nats::ConnInfo& client) {
  // The first few messages of a connection say nothing about its rate.
  constexpr std::int64_t kMinMessages = 10;
  return client.out_msgs >= kMinMessages &&
         mean_interval(client, client.out_msgs) <= std::chrono::seconds(1);
}

bool is_busy_tls_subscriber(const nats::ConnInfo& client) {
  return !client.tls_version.empty() &&
         mean_interval(client, client.out_msgs) <= kMaxPredictedInterval;
}

}  // namespace clients
