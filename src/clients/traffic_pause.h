// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "nats/monitoring.h"

#include <optional>

// Finds the best moment to disconnect a client: the start of a gap in its traffic. No I/O.
//
// A disconnected client loses the messages and acks in flight, and anything published until it
// resubscribes, which takes about a millisecond on a local network. With regular traffic, the
// reconnect fits between two messages. With random traffic, timing makes no difference. If a message
// is due while a consumer's client is away, the server also drops its pull request, and Fetch of
// nats.go then waits for 10 s.
// Measurements: tests/bench/README.md.
namespace clients {

// Up to this interval between messages, a gap is too short to be observed, and has to be predicted.
inline constexpr base::nanoseconds kMaxPredictedInterval = std::chrono::milliseconds(100);
// How long after a message its ack or response may still follow.
inline constexpr base::nanoseconds kHandlingTime = std::chrono::milliseconds(15);

// Returns the mean interval between the client's messages, counting a request and its response as
// one. Returns nullopt if timing the disconnect is pointless because the client is mostly idle or
// its traffic has no gaps.
std::optional<base::nanoseconds> message_interval(const nats::ConnInfo& client);

// Returns whether the gaps between the messages that the client receives are long enough for it to
// reconnect without missing one.
bool has_pauses(const nats::ConnInfo& client);

// Returns how long to delay a disconnect so that it falls into a traffic gap, given the client's
// message `interval` and how long it has been `idle`. The result is less than `interval`.
base::nanoseconds delay_until_pause(base::nanoseconds interval, base::nanoseconds idle);

// Returns whether the client has been idle for so long that its traffic has no rhythm to wait for.
bool has_fallen_silent(base::nanoseconds interval, base::nanoseconds idle);

// Returns whether the client has handled its last message, and the next one is not due when a
// disconnect arrives after `latency`. A gap that the latency alone exceeds cannot be waited for.
bool is_between_messages(base::nanoseconds interval,
                         base::nanoseconds idle,
                         base::nanoseconds latency);

// Returns whether the client is likely to miss messages during the TLS handshake when it
// reconnects.
bool is_busy_tls_subscriber(const nats::ConnInfo& client);

// Returns whether the client receives at least one message per second.
bool is_busy(const nats::ConnInfo& client);

}  // namespace clients
