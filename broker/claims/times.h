// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "broker/claims/limits.h"

#include <optional>
#include <string>
#include <vector>

namespace broker {

// Returns true if the host's time zone database contains `name`, such as "Europe/Berlin".
bool is_time_zone(const std::string& name);

void check_time_range(const TimeRange& range, Issues& issues);

// Returns how long a user with these time ranges may stay connected; nullopt if `now` is outside
// all of them, the max duration if there are none. A range that ends before it starts extends to
// the next day; as in nats-server, only ranges that start today are considered. Source: nats-server
// server/jwt.go (validateTimes)
std::optional<base::nanoseconds> time_left(const UserLimits& limits, base::WallTime now);

}  // namespace broker
