// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/limits.h"
#include "cluster/io/monitoring_client.h"
#include "cluster/io/system_account.h"
#include "plan/plan.h"

#include <atomic>
#include <mutex>
#include <string>

namespace cluster {

// Uses the system account to monitor a server that has no monitoring port. The server is identified
// by name, and its ID is looked up again after each restart.
//
// A missing response does not prove that the server has stopped, since it may only have lost its
// routes. The server counts as stopped only if its route port, which stays open in lame duck mode,
// also refuses connections. If there is no route port, the client port is checked instead.
class SystemMonitoringClient final : public MonitoringClient {
 public:
  // `system` must outlive this object.
  SystemMonitoringClient(SystemAccount& system, plan::Node node);

  base::Result<base::Json> request(MonitoringEndpoint endpoint,
                                   const base::Json& options,
                                   base::nanoseconds timeout) override;

  bool has_access() const override { return has_access_; }

  // A server closes a client or route connection that has more data pending.
  // Source: nats-server server/const.go, MAX_PENDING_SIZE.
  std::uint64_t max_response_bytes() const override { return base::limits::kSystemReply.value; }

 private:
  // Returns the server's ID. Performs a new lookup if no ID is cached, or if the cached ID is the
  // stale one passed in `outdated`.
  base::Result<std::string> find_server(base::nanoseconds timeout,
                                        const std::string& outdated = {});
  base::Error unresponsive_error() const;

  SystemAccount& system_;
  plan::Node node_;
  std::atomic<bool> has_access_ = true;
  std::mutex mutex_;  // protects id_
  std::string id_;    // empty: unknown
};

}  // namespace cluster
