// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"

#include <algorithm>
#include <cstdint>

// The limits that apply to a cluster with thousands of clients, shared by the forecast and the steps.
//
// For every /connz request, a server copies and sorts all its connections, however few it returns.
// In a large cluster, natsctl therefore follows connection counts and rarely lists connections.
// Source: nats-server server/monitor.go, Connz.
namespace playbook {

inline constexpr std::int64_t kManyClients = 2'000;  // on all servers together

// In a large cluster, at most this many clients of a server are moved ahead of its lame duck mode.
inline constexpr std::int64_t kMaxIndividualMoves = 100;

constexpr bool has_many_clients(std::int64_t clients) {
  return clients > kManyClients;
}

// Returns how long natsctl may spend on one drain or rebalance. A move by rate needs up to a minute
// to reach its full rate, so less than the default lame duck duration would not pay off.
constexpr base::nanoseconds move_budget(base::nanoseconds lame_duck_duration,
                                        std::int64_t clients) {
  return std::max<base::nanoseconds>(lame_duck_duration,
                                     std::chrono::minutes(has_many_clients(clients) ? 2 : 0));
}

// Returns how often a wait may list this many connections, so that its cost per second is constant.
constexpr base::nanoseconds min_listing_interval(std::int64_t clients) {
  return std::chrono::microseconds(has_many_clients(clients) ? 100 * clients : 0);
}

}  // namespace playbook
