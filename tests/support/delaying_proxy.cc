// SPDX-License-Identifier: Apache-2.0
#include "tests/support/delaying_proxy.h"

#include "base/wait.h"
#include "net/socket.h"

#include <algorithm>
#include <cerrno>
#include <deque>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

namespace support {

namespace {

constexpr base::milliseconds kProxyStopDelay(100);
constexpr std::chrono::seconds kProxyTimeout(30);

// Carries one direction of a connection until it ends.
void relay_with_delay(const std::stop_token& stop, int from, int to, base::nanoseconds delay) {
  std::deque<std::pair<base::Time, std::string>> in_flight;  // an empty piece is the end
  std::string buffer(256 * 1024, '\0');
  while (!stop.stop_requested()) {
    const auto due =
        in_flight.empty() ? net::deadline_in(kProxyStopDelay) : in_flight.front().first;
    if (!in_flight.empty() && due <= base::current_clock().now()) {
      const auto& piece = in_flight.front().second;
      if (piece.empty() || !net::send_all(to, piece, net::deadline_in(kProxyTimeout))) break;
      in_flight.pop_front();
    } else if (net::wait_for_socket(from, POLLIN, due)) {
      const auto count = std::max<ssize_t>(0, ::recv(from, buffer.data(), buffer.size(), 0));
      in_flight.emplace_back(net::deadline_in(delay),
                             buffer.substr(0, static_cast<std::size_t>(count)));
      if (count == 0) from = -1;  // which poll() ignores
    }
  }
  ::shutdown(to, SHUT_WR);
}

}  // namespace

DelayingProxy::DelayingProxy(plan::Address server, base::nanoseconds round_trip)
    : server_(std::move(server)),
      round_trip_(round_trip),
      listener_(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  if (::bind(*listener_, generic, size) != 0 || ::listen(*listener_, SOMAXCONN) != 0 ||
      ::getsockname(*listener_, generic, &size) != 0)
    throw std::system_error(errno, std::generic_category(), "the delaying proxy cannot listen");
  port_ = ntohs(address.sin_port);
  thread_ = std::jthread([this](const std::stop_token& stop) {
    std::vector<std::jthread> connections;
    while (!stop.stop_requested()) {
      net::wait_for_socket(*listener_, POLLIN, net::deadline_in(kProxyStopDelay));
      const int client = ::accept4(*listener_, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
      if (client >= 0)
        connections.emplace_back([this, stop, client] { serve(stop, base::Descriptor(client)); });
    }
  });
}

void DelayingProxy::serve(const std::stop_token& stop, const base::Descriptor& client) const {
  const int on = 1;
  ::setsockopt(*client, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  base::current_clock().wait(round_trip_, stop);
  const auto server = net::connect_tcp(net::socket_addresses(server_), kProxyTimeout);
  if (!server) return;
  const std::jthread back([&] { relay_with_delay(stop, **server, *client, round_trip_ / 2); });
  relay_with_delay(stop, *client, **server, round_trip_ / 2);
}

}  // namespace support
