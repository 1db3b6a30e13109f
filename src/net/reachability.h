// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "plan/plan.h"

#include <vector>

// Whether the dialer (dialer.h) can connect to a server.
namespace net {

// An idle connection to an address, closed on destruction.
class OpenConnection {
 public:
  explicit OpenConnection(const plan::Address& address);

  bool is_connected() const { return *socket_ >= 0; }

 private:
  base::Descriptor socket_;
};

// Returns whether the address accepts connections.
bool is_reachable(const plan::Address& address);

// Returns whether the address accepts no direct connection, and this user may not use its tunnel. If a
// server listens there, a firewall has closed its port.
bool is_out_of_reach(const plan::Address& address);

// Returns whether that is known even without a server, because direct attempts are not even refused.
bool is_certainly_out_of_reach(const plan::Address& address);

// Returns the ports of the node's addresses that accept connections. For servers whose process
// cannot be inspected.
std::vector<int> reachable_ports(const plan::Node& node);

}  // namespace net
