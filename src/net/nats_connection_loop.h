// SPDX-License-Identifier: Apache-2.0
#pragma once

struct __natsOptions;  // NOLINT(readability-identifier-naming)

// By default, libnats runs one thread for each connection and one for each subscription. Connections
// that join this loop share a single thread for their sockets, and one for their handlers. Only for
// connections that do not reconnect. Thread-safe.
namespace net {

bool join_shared_loop(__natsOptions* options);

// Call this between closing such a connection and destroying it, because the loop may still be
// processing its last event.
void wait_for_shared_loop();

}  // namespace net
