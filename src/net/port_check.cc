// SPDX-License-Identifier: Apache-2.0
#include "net/port_check.h"

#include "base/descriptor.h"
#include "net/host_names.h"
#include "net/reachability.h"

#include <array>
#include <cerrno>
#include <string>

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>

namespace net {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr std::string_view kInfo = "INFO ";
constexpr std::size_t kMaxInfo = 1 << 20;  // connect_urls of a large cluster take a few kilobytes

// Reads up to the end of the first line.
Result<std::string> first_line(int socket, base::nanoseconds timeout) {
  const auto end = std::chrono::steady_clock::now() + timeout;
  std::string text;
  std::array<char, 4096> buffer{};
  while (text.size() < kMaxInfo) {
    pollfd waiting{socket, POLLIN, 0};
    const auto remaining = end - std::chrono::steady_clock::now();
    if (::poll(&waiting, 1, to_poll_timeout(remaining)) != 1)
      return Error(ErrorCode::timeout, "connected, but no INFO received");
    const auto received = ::recv(socket, buffer.data(), buffer.size(), 0);
    if (received <= 0) return Error(ErrorCode::io, "connection closed before INFO");
    text.append(buffer.data(), static_cast<std::size_t>(received));
    if (const auto line = text.find('\n'); line != std::string::npos) return text.substr(0, line);
  }
  return Error(ErrorCode::protocol, "INFO line too long");
}

}  // namespace

bool refuses_connections(const plan::Address& address, base::nanoseconds timeout) {
  const auto host = resolve_host(address.host);
  if (!host) return host.error().code == ErrorCode::refused;
  const auto list = socket_addresses({host->host, address.port});
  if (!list) return false;
  for (const auto* at = list.get(); at != nullptr; at = at->ai_next) {
    if (connect_socket(*at, timeout).error != ECONNREFUSED) return false;
  }
  return true;
}

Result<nats::ServerInfo> fetch_server_info(const plan::Address& address,
                                           base::nanoseconds timeout) {
  const auto list = socket_addresses(resolved(address));
  for (const auto* at = list.get(); at != nullptr; at = at->ai_next) {
    const auto attempt = connect_socket(*at, timeout);
    if (attempt.error != 0) continue;
    const auto line = TRY(first_line(*attempt.socket, timeout));
    if (!line.starts_with(kInfo))
      return Error(ErrorCode::protocol, address.text() + ": not a client port of a NATS server");
    return nats::read_server_info(std::string_view(line).substr(kInfo.size()));
  }
  return Error(ErrorCode::refused, address.text() + ": no connection");
}

}  // namespace net
