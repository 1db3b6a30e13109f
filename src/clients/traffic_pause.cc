// SPDX-License-Identifier: Apache-2.0
#include "clients/traffic_pause.h"

#include <algorithm>

namespace clients {

namespace {

constexpr auto kMinMessageInterval = std::chrono::milliseconds(1);
constexpr auto kMaxMessageInterval = std::chrono::milliseconds(100);

}  // namespace

std::optional<base::nanoseconds> message_interval(const nats::ConnInfo& client) {
  const auto messages = std::max(client.in_msgs, client.out_msgs);
  if (messages < 2) return std::nullopt;
  const base::nanoseconds interval = (client.last_activity - client.start) / messages;
  if (interval < kMinMessageInterval || interval > kMaxMessageInterval) return std::nullopt;
  return interval;
}

base::nanoseconds delay_until_pause(base::nanoseconds interval, base::nanoseconds idle) {
  // Measured with intervals of 5 ms: losses are lowest between 20 % and 40 % of the interval. At
  // its start the message may be late, and towards its end the next one is lost.
  const auto best = interval / 4;
  return (interval + best - idle % interval) % interval;
}

bool is_busy_tls_subscriber(const nats::ConnInfo& client) {
  return !client.tls_version.empty() && client.out_msgs >= 2 &&
         (client.last_activity - client.start) / client.out_msgs <= kMaxMessageInterval;
}

}  // namespace clients
