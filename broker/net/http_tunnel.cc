// SPDX-License-Identifier: Apache-2.0
#include "broker/net/http_tunnel.h"

#include "base/base64.h"
#include "broker/net/http_message.h"

#include <chrono>

#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>

namespace broker {

namespace {

using base::Error;
using base::ErrorCode;

constexpr std::size_t kMaxResponseBytes = 16 * 1024;

bool wait_for(const Socket& socket, short what, std::chrono::steady_clock::time_point end) {
  const auto remaining =
      std::chrono::ceil<std::chrono::milliseconds>(end - std::chrono::steady_clock::now());
  pollfd entry{socket.fd(), what, 0};
  return remaining.count() > 0 && ::poll(&entry, 1, static_cast<int>(remaining.count())) == 1;
}

}  // namespace

base::Result<void> open_tunnel(const Socket& socket,
                               const std::string& target,
                               const HttpProxy& proxy,
                               base::nanoseconds timeout) {
  const auto end = std::chrono::steady_clock::now() + timeout;
  std::string request = "CONNECT " + target + " HTTP/1.1\r\nHost: " + target + "\r\n";
  if (!proxy.user.empty()) {
    request +=
        "Proxy-Authorization: Basic " + base::to_base64(proxy.user + ":" + proxy.password) + "\r\n";
  }
  request += "\r\n";

  // The request is short and the first on its connection: the kernel accepts it whole.
  if (!wait_for(socket, POLLOUT, end) ||
      ::send(socket.fd(), request.data(), request.size(), MSG_NOSIGNAL) !=
          static_cast<ssize_t>(request.size()))
    return Error(ErrorCode::io, "failed to write CONNECT request");

  // Read byte by byte: what follows the empty line belongs to the tunnel.
  std::string response_text;
  while (!response_text.ends_with("\r\n\r\n")) {
    char byte = 0;
    if (response_text.size() > kMaxResponseBytes || !wait_for(socket, POLLIN, end) ||
        ::recv(socket.fd(), &byte, 1, 0) != 1)
      return Error(ErrorCode::io, "failed to read proxy response");
    response_text += byte;
  }

  const auto response = HttpResponse::parse(response_text);
  if (!response) return Error(ErrorCode::protocol, "failed to read proxy response");
  constexpr int kOk = 200;
  if (response->status == kOk) return {};
  return Error(ErrorCode::refused,
               fmt::format("proxy CONNECT failed: {} {}", response->status, response->reason));
}

}  // namespace broker
