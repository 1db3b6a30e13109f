// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "plan/plan.h"

#include <vector>

// Tests whether the dialer (dialer.h) can connect to a server.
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

// Returns whether direct connections to the address fail and the user is not permitted to use its
// tunnel. If a server is listening there, a firewall is blocking the port.
bool is_out_of_reach(const plan::Address& address);

// Like is_out_of_reach(), but also requires that direct attempts are not actively refused, so the
// result holds even if no server is listening yet.
bool is_certainly_out_of_reach(const plan::Address& address);

// Returns the node's ports that accept connections. Use it when the server process cannot be
// inspected.
std::vector<int> reachable_ports(const plan::Node& node);

}  // namespace net
