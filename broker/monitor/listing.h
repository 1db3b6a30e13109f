// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "broker/sessions/session_state.h"
#include "nats/monitoring.h"

#include <string>
#include <vector>

// Helpers shared by the endpoints that list connections.
namespace broker {

enum class Detail { none, subjects, full };

// Formats the time from `since` to `until`, such as "3s".
std::string age(base::WallTime since, base::WallTime until);

// Formats a round-trip time, such as "129µs". Returns an empty string if it has not been measured
// yet.
std::string rtt_text(base::nanoseconds rtt);

// The client's account; empty for the global account.
std::string account_display_name(const SessionState& state);

// Returns the server's metadata as a JSON object, such as {"rack": "7"}.
base::Json metadata_of(const Options& options);

// The fields common to all connections, without type and subscriptions.
nats::ConnInfo connection_info(const SessionState& state, base::WallTime now);

std::vector<std::string> subjects_of(const SessionState& state);
std::vector<nats::SubInfo> subscriptions_of(const SessionState& state);

}  // namespace broker
