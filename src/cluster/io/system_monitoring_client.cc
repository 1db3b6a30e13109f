// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/system_monitoring_client.h"

#include "net/dialer.h"
#include "net/port_check.h"
#include "platform/platform.h"

#include <boost/algorithm/string/case_conv.hpp>
#include <fmt/format.h>

namespace cluster {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

constexpr base::nanoseconds kPortTimeout = std::chrono::milliseconds(500);

std::string request_name(MonitoringEndpoint endpoint) {
  return boost::to_upper_copy(std::string(endpoint_name(endpoint)));
}

// For a NATS connection, ErrorCode::refused is a TLS or authentication error. For a
// MonitoringClient, it would mean that the server is not running.
Error to_monitoring_error(Error error) {
  if (error.code == ErrorCode::refused) error.code = ErrorCode::io;
  return error;
}

// Returns the ID of the only unnamed server that reports this address, or an empty string. /varz has the
// advertised address, which may resolve only in the servers' own network.
std::string find_unnamed_server(SystemAccount& system, const plan::Address& client) {
  const auto responses = system.request_all("VARZ", Json::object(), SIZE_MAX, kPortTimeout);
  if (!responses) return {};
  std::vector<std::string> ids;
  for (const auto& [server, varz] : *responses) {
    if (server.name == server.id && varz["host"].text() == client.host &&
        varz["port"].integer() == client.port)
      ids.push_back(server.id);
  }
  return ids.size() == 1 ? ids.front() : "";
}

}  // namespace

SystemMonitoringClient::SystemMonitoringClient(SystemAccount& system, plan::Node node)
    : system_(system), node_(std::move(node)) {
  platform::add_routes(node_);
}

Result<Json> SystemMonitoringClient::request(MonitoringEndpoint endpoint,
                                             const Json& options,
                                             base::nanoseconds timeout) {
  const auto connected = system_.connected_server();
  has_access_ = static_cast<bool>(connected);
  if (!connected) {
    const bool is_down = connected.error().code != ErrorCode::refused &&
                         unresponsive_error().code == ErrorCode::refused;
    return is_down ? Error(ErrorCode::refused, "connection refused")
                   : Error(ErrorCode::io, connected.error().what);
  }

  const auto ask = [&](const std::string& id) -> Result<Json> {
    auto response = system_.request_server(id, request_name(endpoint), options, timeout);
    if (!response) return to_monitoring_error(response.error());
    return response;
  };
  const auto id = TRY(find_server(timeout));
  auto response = ask(id);
  if (response || response.error().code != ErrorCode::not_found) return response;
  // The process has exited. Another server may have its name by now.
  const auto successor = TRY(find_server(timeout, id));
  if (endpoint != MonitoringEndpoint::varz) return unresponsive_error();
  return ask(successor);
}

Result<std::string> SystemMonitoringClient::find_server(base::nanoseconds timeout,
                                                        const std::string& outdated) {
  const auto remember = [this](const std::string& id) {
    const std::lock_guard lock(mutex_);
    return id_ = id;
  };
  if (const std::lock_guard lock(mutex_); !id_.empty() && id_ != outdated) return id_;
  remember({});
  const auto server = system_.find(node_.name, timeout);
  if (server) return remember(server->id);
  if (server.error().code != ErrorCode::not_found) return to_monitoring_error(server.error());
  // An unnamed server is identified through its client port.
  const auto info = net::fetch_server_info(net::client_address(node_), kPortTimeout);
  if (info && info->server_name == info->server_id) return remember(info->server_id);
  auto error = unresponsive_error();
  if (info || error.code == ErrorCode::refused) return error;
  const auto id = find_unnamed_server(system_, node_.client);
  return id.empty() ? Result<std::string>(std::move(error)) : remember(id);
}

Error SystemMonitoringClient::unresponsive_error() const {
  const auto& port = node_.route ? node_.route : node_.client;
  if (net::refuses_connections(net::with_host_zone(port, node_.executor), kPortTimeout)) {
    return {ErrorCode::refused,
            fmt::format("the server is not responding to system account requests, and {} is "
                        "refusing connections",
                        port.text())};
  }
  return {ErrorCode::timeout,
          fmt::format("no server named '{}' is responding to system account requests", node_.name)};
}

}  // namespace cluster
