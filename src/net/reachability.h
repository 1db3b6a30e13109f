// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "plan/plan.h"

#include <memory>
#include <vector>

#include <netdb.h>

namespace net {

using SocketAddresses = std::unique_ptr<addrinfo, void (*)(addrinfo*)>;

// Resolves a host name for TCP. Blocks. Returns null if the host has no address.
SocketAddresses socket_addresses(const plan::Address& address);

struct ConnectAttempt {
  base::Descriptor socket;  // non-blocking
  int error = 0;            // 0: connected; ETIMEDOUT: timeout
};

ConnectAttempt connect_socket(const addrinfo& address, base::nanoseconds timeout);

// Rounds up to milliseconds; 0 for a negative time.
int to_poll_timeout(base::nanoseconds time);

// An idle TCP connection from this host to an address, closed on destruction. Resolves names and
// waits at most one second for each resolved address.
class OpenConnection {
 public:
  explicit OpenConnection(const plan::Address& address);

  bool is_connected() const { return *socket_ >= 0; }

 private:
  base::Descriptor socket_;
};

// Returns whether the address accepts connections.
bool is_reachable(const plan::Address& address);

// Returns the ports of the node's addresses that accept connections. For servers whose process
// cannot be inspected.
std::vector<int> reachable_ports(const plan::Node& node);

}  // namespace net
