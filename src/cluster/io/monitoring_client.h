// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"
#include "base/units.h"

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

// Value of connz's "state" option.
inline constexpr int kClosedConnections = 1;

// Queries the monitoring endpoints of one server, over HTTP (http_monitoring_client.h) or through
// the system account (system_monitoring_client.h). Both return the same data.
//
// Errors: refused if the server is definitely not running; protocol and invalid if the response is
// not the expected one; any other code if the server does not respond.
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
};

}  // namespace cluster
