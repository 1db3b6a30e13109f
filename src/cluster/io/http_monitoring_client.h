// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/monitoring_client.h"
#include "net/http_client.h"
#include "plan/plan.h"

#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace cluster {

// Reads the HTTP monitoring endpoints of one server: /varz, /connz, /routez, /healthz, /jsz and
// similar. Keeps as many connections as it has needed at the same time.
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
  net::HttpResponse send(const net::HttpRequest& request);

  const std::string base_path_;
  const net::HttpClient::Server server_;
  std::mutex mutex_;  // protects idle_
  std::vector<std::unique_ptr<net::HttpClient>> idle_;
};

}  // namespace cluster
