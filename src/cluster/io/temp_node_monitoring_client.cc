// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/temp_node_monitoring_client.h"

#include "net/dialer.h"

namespace cluster {

TempNodeMonitoringClient::TempNodeMonitoringClient(const plan::TempNode& temp,
                                                   const plan::Auth& auth)
    : client_address_(net::client_address(temp.node)),
      over_http_(temp.node, auth),
      account_(temp_node_settings(temp)),
      over_account_(account_, temp.node) {}

base::Result<base::Json> TempNodeMonitoringClient::request(MonitoringEndpoint endpoint,
                                                           const base::Json& options,
                                                           base::nanoseconds timeout) {
  if (!uses_account_) {
    auto response = over_http_.request(endpoint, options, timeout);
    const bool is_closed = !response && response.error().code == base::ErrorCode::refused;
    if (!is_closed) return response;
    // Only a closed client port shows that the node is not running.
    if (auto dialed = net::dial(client_address_, timeout); !dialed)
      return std::move(dialed).error();
  }
  auto response = over_account_.request(endpoint, options, timeout);
  uses_account_ = static_cast<bool>(response);
  return response;
}

}  // namespace cluster
