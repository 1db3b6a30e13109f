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

// Returns true if natsctl has no way to connect to the address: direct connections fail, and the
// user is not permitted to use the tunnel. If the server is known to be listening, this indicates
// that a firewall is blocking the port.
bool is_out_of_reach(const plan::Address& address);

// Returns true if the address would be unreachable even with a server listening on it: direct
// connections fail without being actively refused, and the user is not permitted to use the tunnel.
// Unlike is_out_of_reach(), this can be used before the server has started.
bool is_certainly_out_of_reach(const plan::Address& address);

// Returns the node's ports that accept connections. Use it when the server process cannot be
// inspected.
std::vector<int> reachable_ports(const plan::Node& node);

}  // namespace net
