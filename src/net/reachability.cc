// SPDX-License-Identifier: Apache-2.0
#include "net/reachability.h"

#include "net/host_names.h"

#include <algorithm>
#include <string>

#include <poll.h>
#include <sys/socket.h>

namespace net {

SocketAddresses socket_addresses(const plan::Address& address) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const auto port = std::to_string(address.port);
  if (::getaddrinfo(address.host.c_str(), port.c_str(), &hints, &found) != 0) found = nullptr;
  return {found, ::freeaddrinfo};
}

ConnectAttempt connect_socket(const addrinfo& address, base::nanoseconds timeout) {
  ConnectAttempt attempt{base::Descriptor(
      ::socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_TCP))};
  const int socket = *attempt.socket;
  if (socket < 0 || ::connect(socket, address.ai_addr, address.ai_addrlen) != 0)
    attempt.error = errno;
  if (attempt.error != EINPROGRESS) return attempt;
  pollfd waiting{socket, POLLOUT, 0};
  socklen_t size = sizeof attempt.error;
  if (::poll(&waiting, 1, to_poll_timeout(timeout)) != 1) {
    attempt.error = ETIMEDOUT;
  } else if (::getsockopt(socket, SOL_SOCKET, SO_ERROR, &attempt.error, &size) != 0) {
    attempt.error = errno;
  }
  return attempt;
}

int to_poll_timeout(base::nanoseconds time) {
  return static_cast<int>(
      std::max<std::int64_t>(0, std::chrono::ceil<base::milliseconds>(time).count()));
}

OpenConnection::OpenConnection(const plan::Address& address) {
  const auto all = socket_addresses(resolved(address));
  for (const auto* at = all.get(); at != nullptr && !socket_; at = at->ai_next) {
    auto attempt = connect_socket(*at, std::chrono::seconds(1));
    if (attempt.error == 0) socket_ = std::move(attempt.socket);
  }
}

bool is_reachable(const plan::Address& address) {
  return OpenConnection(address).is_connected();
}

std::vector<int> reachable_ports(const plan::Node& node) {
  std::vector<int> ports;
  for (const auto& address : {node.client, node.monitor}) {
    if (address && is_reachable(address)) ports.push_back(address.port);
  }
  return ports;
}

}  // namespace net
