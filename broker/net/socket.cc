// SPDX-License-Identifier: Apache-2.0
#include "broker/net/socket.h"

#include "broker/net/socket_address.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace broker {

namespace {

using AddressQuery = int (*)(int, sockaddr*, socklen_t*);

Address query_address(int fd, AddressQuery query) {
  SocketAddress address;
  return query(fd, address.get(), &address.bytes) == 0 ? address.to_address() : Address{};
}

}  // namespace

std::string to_string(const Address& address) {
  const bool v6 = address.ip.contains(':');
  return v6 ? fmt::format("[{}]:{}", address.ip, address.port)
            : fmt::format("{}:{}", address.ip, address.port);
}

Socket::Socket(int fd)
    : fd_(fd), remote_(query_address(fd, getpeername)), local_(query_address(fd, getsockname)) {
  const int on = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  fcntl(fd, F_SETFD, FD_CLOEXEC);
  fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
}

}  // namespace broker
