// SPDX-License-Identifier: Apache-2.0
#include "net/socks.h"

#include "net/socket.h"

#include <algorithm>

#include <fmt/format.h>

namespace net {

namespace {

constexpr char kSocksVersion = 5;
constexpr char kSocksNoLogin = 0;
constexpr char kSocksPasswordLogin = 2;
constexpr char kSocksConnect = 1;
constexpr char kSocksIpv4 = 1;
constexpr char kSocksName = 3;
constexpr std::size_t kMaxSocksText = 255;

std::string with_length(const std::string& text) {
  return static_cast<char>(text.size()) + text;
}

}  // namespace

base::Result<void> open_socks_tunnel(int socket,
                                     const plan::Address& target,
                                     const SocksLogin& login,
                                     base::Time deadline) {
  using base::Error;
  using base::ErrorCode;
  if (std::max({target.host.size(), login.user.size(), login.password.size()}) > kMaxSocksText)
    return Error(ErrorCode::invalid, "the host name or the credentials are too long for SOCKS");
  // Each response begins with a version and a result.
  const auto ask = [&](const std::string& request) -> base::Result<char> {
    TRY(send_all(socket, request, deadline));
    const auto response = TRY(receive_exactly(socket, 2, deadline));
    return response[1];
  };

  std::string methods{kSocksNoLogin};
  if (!login.user.empty()) methods += kSocksPasswordLogin;
  const auto method = TRY(ask(kSocksVersion + with_length(methods)));
  if (!methods.contains(method))
    return Error(ErrorCode::io, "it needs other credentials, or is no SOCKS 5 proxy");
  if (method == kSocksPasswordLogin &&
      TRY(ask('\1' + with_length(login.user) + with_length(login.password))) != 0)
    return Error(ErrorCode::io, "it has rejected the credentials");

  const std::string port{static_cast<char>(target.port / 256),
                         static_cast<char>(target.port % 256)};
  const auto result = TRY(ask(std::string{kSocksVersion, kSocksConnect, 0, kSocksName} +
                              with_length(target.host) + port));
  if (result != 0)
    return Error(ErrorCode::io, fmt::format("it cannot connect (SOCKS reply {})", int{result}));

  // The rest is a reserved byte, and the type, address and port of the proxy's own end.
  const auto rest = TRY(receive_exactly(socket, 3, deadline));
  const std::size_t address_left = rest[1] == kSocksName   ? static_cast<unsigned char>(rest[2])
                                   : rest[1] == kSocksIpv4 ? 3U
                                                           : 15U;
  TRY(receive_exactly(socket, address_left + port.size(), deadline));
  return {};
}

}  // namespace net
