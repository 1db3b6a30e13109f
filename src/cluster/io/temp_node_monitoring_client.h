// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/http_monitoring_client.h"
#include "cluster/io/system_monitoring_client.h"

namespace cluster {

// Monitors the temporary node in either of its roles. If it takes clients, it has a monitoring port
// like a member. If it only gives access, it has none, because such a port asks for no login. It is
// then monitored through its client port, with the login that natsctl has generated for it.
class TempNodeMonitoringClient final : public MonitoringClient {
 public:
  // `auth` verifies a monitoring port with TLS.
  TempNodeMonitoringClient(const plan::TempNode& temp, const plan::Auth& auth);

  base::Result<base::Json> request(MonitoringEndpoint endpoint,
                                   const base::Json& options,
                                   base::nanoseconds timeout) override;

 private:
  const plan::Address client_address_;
  HttpMonitoringClient over_http_;
  SystemAccount account_;
  SystemMonitoringClient over_account_;
  bool uses_account_ = false;  // the last response came that way
};

}  // namespace cluster
