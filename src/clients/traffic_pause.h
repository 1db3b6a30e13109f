// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "nats/monitoring.h"

#include <optional>

// Finds the best moment to disconnect a client: the start of a pause in its traffic. Pure.
//
// A client loses the messages and acknowledgments that are in flight when it is disconnected, and
// those that are published until it has subscribed again. In a local network that is about a
// millisecond later. If its traffic is regular, the reconnect fits between two messages. With random
// traffic every moment is as good as any other. Measurements: tests/system/e2e/bench/README.md.
namespace clients {

// Returns the mean interval of the client's messages; a request and its response count as one.
// Returns nothing if timing gains nothing: the client is mostly idle, or has no pauses.
std::optional<base::nanoseconds> message_interval(const nats::ConnInfo& client);

// Returns whether a reconnect fits between two messages to the client.
bool has_pauses(const nats::ConnInfo& client);

// Returns by how much to delay a disconnect that would otherwise happen `idle` after the last
// activity of a client with this message interval. The result is less than `interval`.
base::nanoseconds delay_until_pause(base::nanoseconds interval, base::nanoseconds idle);

// Returns whether the client misses messages during the TLS handshake of a reconnect.
bool is_busy_tls_subscriber(const nats::ConnInfo& client);

}  // namespace clients
