// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "nats/monitoring.h"

#include <optional>

// Finds the best moment to disconnect a client: the start of a pause in its traffic. Pure.
//
// A plain client loses the messages that are in flight when it is disconnected, and those that are
// published until it has subscribed again, about a millisecond later in a local network. If its
// traffic is regular, the reconnect fits between two messages, and no request is waiting for its
// response. With random traffic every moment is as good as any other.
// Measurements: tests/e2e/bench/README.md.
namespace clients {

// Returns the mean interval of the client's messages; a request and its response count as one.
// Returns nothing if timing gains nothing: the client is mostly idle, or has no pauses.
std::optional<base::nanoseconds> message_interval(const nats::ConnInfo& client);

// Returns by how much to delay a disconnect that would otherwise happen `idle` after the last known
// activity of a client with this message interval. Less than `interval`.
base::nanoseconds delay_until_pause(base::nanoseconds interval, base::nanoseconds idle);

// Returns whether the client receives messages so often that it misses some during a TLS handshake,
// which takes 10 ms or more, and several times as long if it competes with other handshakes.
bool is_busy_tls_subscriber(const nats::ConnInfo& client);

}  // namespace clients
