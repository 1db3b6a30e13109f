// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/monitoring_client.h"
#include "net/monitoring_route.h"
#include "plan/plan.h"

#include <memory>

namespace cluster {

// Reads the HTTP monitoring endpoints of one server: /varz, /connz, /routez, /healthz, /jsz and
// similar. Reuses one connection for as long as the server keeps it open.
//
// Errors: ErrorCode::refused if the connection is refused, which means that the server is not
// running. Where the address of a server disappears with it, any failure to connect counts as
// refused. Responses larger than 32 MiB are an error.
class HttpMonitoringClient final : public MonitoringClient {
 public:
  // `executor`: access to the server's host, which may also be needed to reach its monitoring port
  // (net/monitoring_route.h).
  explicit HttpMonitoringClient(const plan::Address& address,
                                const plan::ExecutorSpec& executor = {});
  ~HttpMonitoringClient() override;

  base::Result<base::Json> request(MonitoringEndpoint endpoint,
                                   const base::Json& options,
                                   base::nanoseconds timeout) override;

 private:
  struct Connection;

  base::Result<void> open();

  net::MonitoringRoute route_;
  bool is_ephemeral_address_;  // the address disappears when the server stops, as with a Pod
  std::unique_ptr<Connection> connection_;
};

}  // namespace cluster
