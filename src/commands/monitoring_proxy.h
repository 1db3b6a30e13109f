// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/execute_run.h"

namespace commands {

// Runs the temporary node as a monitoring proxy for servers that have no monitoring port. The proxy
// is needed from before the preflight checks until the result is verified, so it is started and
// removed outside the run. If natsctl dies, the node eventually exits on its own, and the next
// command reuses or replaces it.
//
// Does nothing if the plan does not need a proxy.
class MonitoringProxy {
 public:
  // Creates the object without starting the proxy. `session` must outlive this object.
  explicit MonitoringProxy(Session& session) : session_(session) {}

  // Removes the temporary node if the run has finished or has paused between two servers, or if
  // open() started the node and no run began.
  ~MonitoringProxy();
  MonitoringProxy(const MonitoringProxy&) = delete;
  MonitoringProxy& operator=(const MonitoringProxy&) = delete;

  // Starts the temporary node if a proxy is needed and is not already running. Asks the operator
  // first, unless `is_confirmed` is true. Returns 0 on success, or the exit code to fail with.
  int open(bool is_confirmed);

  // Notes the outcome of a run, for the destructor. Returns `run` unchanged, for chaining.
  RunSummary after(RunSummary run);

 private:
  Session& session_;
  bool removes_node_ = false;
};

// Returns whether some servers can be monitored only through the temporary node, and that node is
// not running yet.
bool needs_monitoring_proxy(Session& session);

// Reports that a read-only command cannot see the servers without a proxy. Returns the exit code.
int refuse_unmonitored(const Session& session);

// Returns the start of a sentence about the servers that have no monitoring port, such as "n1 has"
// or "n1, n2 have". The caller appends the rest.
std::string name_unmonitored_members(const plan::Plan& plan);

}  // namespace commands
