// SPDX-License-Identifier: Apache-2.0
#include "net/port_check.h"

#include "base/json.h"
#include "base/text.h"
#include "net/dialer.h"
#include "net/socket.h"

#include <string_view>

namespace net {

using base::Error;
using base::ErrorCode;

constexpr std::string_view kInfo = "INFO ";

bool refuses_connections(const plan::Address& address, base::nanoseconds timeout) {
  const auto socket = dial(address, timeout);
  return !socket && socket.error().code == ErrorCode::refused;
}

base::Result<nats::ServerInfo> fetch_server_info(const plan::Address& address,
                                                 base::nanoseconds timeout) {
  const auto socket = dial(address, timeout);
  if (!socket) return Error(ErrorCode::refused, address.text() + ": no connection");
  auto line = receive_until(**socket, "\n", deadline_in(timeout));
  if (!line) return std::move(line).error().in("connected, but no INFO received");
  if (!line->starts_with(kInfo))
    return Error(ErrorCode::protocol, address.text() + ": not a client port of a NATS server");
  return nats::read_server_info(base::trim(std::string_view(*line).substr(kInfo.size())));
}

bool rejects_route_login(const base::Descriptor& socket,
                         const nats::Url& login,
                         base::nanoseconds timeout) {
  const auto deadline = deadline_in(timeout);
  const auto line = receive_until(*socket, "\n", deadline);
  if (!line || !line->starts_with(kInfo)) return false;
  const auto info = base::Json::parse(line->substr(kInfo.size()));
  if (!info || (*info)["tls_required"] == base::Json(true)) return false;
  const auto connect = base::Json::object({{"user", login.user},
                                           {"pass", login.password},
                                           {"name", "natsctl"},
                                           {"verbose", false},
                                           {"cluster", (*info)["cluster"].text()}});
  if (!send_all(*socket, "CONNECT " + connect.dump() + "\r\nPING\r\n", deadline)) return false;
  const auto response = receive_until(*socket, "\n", deadline);
  return response && response->starts_with("-ERR 'Authorization Violation'");
}

}  // namespace net
