// SPDX-License-Identifier: Apache-2.0
#include "net/reachability.h"

#include "net/dialer.h"

#include <utility>

namespace net {

OpenConnection::OpenConnection(const plan::Address& address) {
  if (auto socket = dial(address, std::chrono::seconds(1))) socket_ = *std::move(socket);
}

bool is_reachable(const plan::Address& address) {
  return OpenConnection(address).is_connected();
}

bool is_out_of_reach(const plan::Address& address) {
  if (is_reachable(address)) return false;
  const auto tunneled = dial_through_tunnel(address);
  return !tunneled && tunneled.error().code == base::ErrorCode::invalid;
}

bool is_certainly_out_of_reach(const plan::Address& address) {
  const auto socket = dial(address, std::chrono::seconds(1));
  return !socket && socket.error().code == base::ErrorCode::invalid;
}

std::vector<int> reachable_ports(const plan::Node& node) {
  std::vector<int> ports;
  for (const auto& address : {node.client, node.monitor}) {
    if (address && is_reachable(with_host_zone(address, node.executor)))
      ports.push_back(address.port);
  }
  return ports;
}

}  // namespace net
