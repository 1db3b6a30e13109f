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

std::vector<int> reachable_ports(const plan::Node& node) {
  std::vector<int> ports;
  for (const auto& address : {node.client, node.monitor}) {
    if (address && is_reachable(qualified(address, node.executor))) ports.push_back(address.port);
  }
  return ports;
}

}  // namespace net
