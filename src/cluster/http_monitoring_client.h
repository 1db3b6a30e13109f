// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/monitoring_client.h"
#include "net/http_client.h"
#include "plan/plan.h"

#include <string>

namespace cluster {

// Reads the HTTP monitoring endpoints of one server: /varz, /connz, /routez, /healthz, /jsz and
// similar. Reuses one connection for as long as the server keeps it open.
//
// Errors: ErrorCode::refused if the dialer (net/dialer.h) finds that nothing listens, which means that
// the server is not running. Responses larger than 32 MiB are an error; for /jsz, 512 MiB.
class HttpMonitoringClient final : public MonitoringClient {
 public:
  // `auth` verifies a monitoring port with TLS.
  HttpMonitoringClient(const plan::Node& node, const plan::Auth& auth);
  explicit HttpMonitoringClient(const plan::Address& address);

  base::Result<base::Json> request(MonitoringEndpoint endpoint,
                                   const base::Json& options,
                                   base::nanoseconds timeout) override;

 private:
  std::string base_path_;
  net::HttpClient client_;
};

}  // namespace cluster
