// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/execute_run.h"

namespace upgrade {

// Runs the temporary node as a monitoring proxy for servers that have no monitoring port. The proxy
// is needed from before the preflight checks until the result is verified, so it is started and
// removed outside the run. If natsctl dies, the node eventually exits on its own, and the next
// command reuses or replaces it.
//
// Does nothing if the plan does not need a proxy.
class MonitoringProxy {
 public:
  // The session must outlive this object.
  explicit MonitoringProxy(Session& session) : session_(session) {}

  // Removes the node if open() started it and no run needs it, or if the run has finished.
  ~MonitoringProxy();
  MonitoringProxy(const MonitoringProxy&) = delete;
  MonitoringProxy& operator=(const MonitoringProxy&) = delete;

  // Starts the node if it is not already running. Prompts first, unless `is_confirmed`. Returns 0
  // to continue, or an exit code.
  int open(bool is_confirmed);

  // Decides from the run's outcome whether the destructor removes the node. Returns `run`
  // unchanged.
  RunSummary after(RunSummary run);

 private:
  Session& session_;
  bool removes_node_ = false;
};

// Returns whether some members can be monitored only through a proxy that is not running yet.
bool needs_monitoring_proxy(Session& session);

// Lists the members without a monitoring port, followed by the matching verb: "A, B have".
std::string name_unmonitored_members(const plan::Plan& plan);

}  // namespace upgrade
