// SPDX-License-Identifier: Apache-2.0
#include "net/port_check.h"

#include "base/json.h"
#include "base/text.h"
#include "net/certificate.h"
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
  if (!socket) return Error(ErrorCode::refused, address.text() + ": cannot connect");
  auto line = receive_until(**socket, "\n", deadline_in(timeout));
  if (!line) return std::move(line).error().in("connected, but no INFO received");
  if (!line->starts_with(kInfo))
    return Error(ErrorCode::protocol, address.text() + ": not a NATS client port");
  return nats::read_server_info(base::trim(std::string_view(*line).substr(kInfo.size())));
}

bool offers_no_tls(const plan::Address& address) {
  const auto info = fetch_server_info(address, std::chrono::seconds(2));
  return info && !info->tls_required && !info->tls_available;
}

std::optional<bool> accepts_route_credentials(const base::Descriptor& socket,
                                              const nats::Url& credentials,
                                              const std::string& identity,
                                              base::nanoseconds timeout) {
  const auto log_in = [&](const std::string& line) -> std::string {
    if (!line.starts_with(kInfo)) return {};
    const auto info = base::Json::parse(line.substr(kInfo.size()));
    if (!info || (identity.empty() && (*info)["tls_required"] == base::Json(true))) return {};
    const auto connect = base::Json::object({{"user", credentials.user},
                                             {"pass", credentials.password},
                                             {"name", "natsctl"},
                                             {"verbose", false},
                                             {"cluster", (*info)["cluster"].text()}});
    return "CONNECT " + connect.dump() + "\r\nPING\r\n";
  };

  const auto ask_without_tls = [&]() -> std::optional<std::string> {
    const auto deadline = deadline_in(timeout);
    const auto line = receive_until(*socket, "\n", deadline);
    const auto request = line ? log_in(*line) : std::string();
    if (request.empty() || !send_all(*socket, request, deadline)) return std::nullopt;
    const auto response = receive_until(*socket, "\n", deadline);
    return response ? std::optional(*response) : std::nullopt;
  };

  const auto response =
      identity.empty() ? ask_without_tls() : exchange_over_tls(socket, identity, log_in, timeout);
  if (response && response->starts_with("-ERR 'Authorization Violation'")) return false;
  return response && !response->starts_with("-ERR") ? std::optional(true) : std::nullopt;
}

}  // namespace net
