// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/monitoring_client.h"
#include "cluster/io/system_account.h"
#include "plan/plan.h"

#include <mutex>
#include <string>

namespace cluster {

// Monitors a server without a monitoring port through the system account. The server is identified
// by its name; its ID is queried again after each restart.
//
// A missing response does not prove that the server has stopped: it may have lost its routes. It
// counts as stopped if, in addition, its route port refuses connections (a server in lame duck mode
// still listens there) or, without a route port, its client port does.
class SystemMonitoringClient final : public MonitoringClient {
 public:
  // The account must outlive the client.
  SystemMonitoringClient(SystemAccount& system, plan::Node node);

  base::Result<base::Json> request(MonitoringEndpoint endpoint,
                                   const base::Json& options,
                                   base::nanoseconds timeout) override;

 private:
  // Returns the ID of the server. Looks it up if it is unknown or equals `outdated`.
  base::Result<std::string> find_server(base::nanoseconds timeout,
                                        const std::string& outdated = {});
  base::Error unresponsive_error() const;

  SystemAccount& system_;
  plan::Node node_;
  std::mutex mutex_;  // protects id_
  std::string id_;    // empty: unknown
};

}  // namespace cluster
