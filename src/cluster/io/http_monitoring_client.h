// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/monitoring_client.h"
#include "net/http_client.h"
#include "plan/plan.h"

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace cluster {

// Reads a server's HTTP monitoring endpoints, such as /varz, /connz, /routez, /healthz and /jsz.
// Connections are pooled, and the pool grows to the peak number of concurrent requests.
//
// Returns ErrorCode::refused if the dialer (net/dialer.h) finds the port closed, which means that
// the server is not running. Responses are limited to 32 MiB, or 512 MiB for /jsz.
class HttpMonitoringClient final : public MonitoringClient {
 public:
  // `auth` supplies the TLS settings for an HTTPS monitoring port.
  HttpMonitoringClient(const plan::Node& node, const plan::Auth& auth);
  explicit HttpMonitoringClient(const plan::Address& address);

  base::Result<base::Json> request(MonitoringEndpoint endpoint,
                                   const base::Json& options,
                                   base::nanoseconds timeout) override;

  bool has_access() const override { return has_access_; }

 private:
  net::HttpResponse send(const net::HttpRequest& request);

  const std::string base_path_;
  const net::HttpClient::Server server_;
  std::atomic<bool> has_access_ = true;
  std::mutex mutex_;  // protects idle_
  std::vector<std::unique_ptr<net::HttpClient>> idle_;
};

}  // namespace cluster
