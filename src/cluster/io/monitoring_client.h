// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"
#include "base/units.h"

#include <cstdint>
#include <string>

namespace cluster {

// Monitoring endpoints of a NATS server.
enum class MonitoringEndpoint {
  varz,
  connz,
  routez,
  healthz,
  gatewayz,
  leafz,
  jsz,
  subsz,
  accountz
};

constexpr const char* endpoint_name(MonitoringEndpoint endpoint) {
  switch (endpoint) {
    case MonitoringEndpoint::varz:
      return "varz";
    case MonitoringEndpoint::connz:
      return "connz";
    case MonitoringEndpoint::routez:
      return "routez";
    case MonitoringEndpoint::healthz:
      return "healthz";
    case MonitoringEndpoint::gatewayz:
      return "gatewayz";
    case MonitoringEndpoint::leafz:
      return "leafz";
    case MonitoringEndpoint::jsz:
      return "jsz";
    case MonitoringEndpoint::subsz:
      return "subsz";
    case MonitoringEndpoint::accountz:
      return "accountz";
  }
  return "";
}

// The value of the /connz "state" option that selects closed connections.
inline constexpr int kClosedConnections = 1;

// Queries the monitoring endpoints of one server, over HTTP (http_monitoring_client.h) or through
// the system account (system_monitoring_client.h). Both return the same data.
//
// ErrorCode::refused means that the server is definitely not running. ErrorCode::protocol and
// ErrorCode::invalid indicate an unexpected response. Any other error means that the server did not
// respond.
//
// Thread-safe.
class MonitoringClient {
 public:
  virtual ~MonitoringClient() = default;

  // Queries an endpoint. `options` uses the system account's request format, e.g. {"limit":256},
  // {"accounts":true}, or {"state":1} for closed connections. A /healthz status other than "ok" is
  // a result, not an error.
  virtual base::Result<base::Json> request(MonitoringEndpoint endpoint,
                                           const base::Json& options,
                                           base::nanoseconds timeout) = 0;

  // Returns false if the last request could not be sent. Its error then names the obstacle.
  virtual bool has_access() const { return true; }

  // Returns the size above which a response must not be requested.
  virtual std::uint64_t max_response_bytes() const { return UINT64_MAX; }
};

}  // namespace cluster
