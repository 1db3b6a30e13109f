// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/http_monitoring_client.h"
#include "cluster/io/system_monitoring_client.h"

namespace cluster {

// Monitors the temporary node. If the node accepts application clients, it has a monitoring port
// like any cluster member. If natsctl is its only client, that port is disabled because it is
// unauthenticated. natsctl then monitors the node through the client port, using generated
// credentials.
class TempNodeMonitoringClient final : public MonitoringClient {
 public:
  // `auth` supplies the TLS settings for an HTTPS monitoring port.
  TempNodeMonitoringClient(const plan::TempNode& temp, const plan::Auth& auth);

  base::Result<base::Json> request(MonitoringEndpoint endpoint,
                                   const base::Json& options,
                                   base::nanoseconds timeout) override;

 private:
  const plan::Address client_address_;
  HttpMonitoringClient over_http_;
  SystemAccount account_;
  SystemMonitoringClient over_account_;
  bool uses_account_ = false;  // the last response came through the system account
};

}  // namespace cluster
