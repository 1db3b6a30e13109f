// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/execution.h"

#include <string>

namespace run {

// Handles everything that interrupts the normal sequence of steps: a failed step, drift, a signal,
// the deadline, or an operator request. Methods fail only with journal errors or
// ErrorCode::canceled.
class IncidentHandler {
 public:
  explicit IncidentHandler(Execution& run) : run_(run) {}

  // Records the failure, recovers the node if changes to it have started, and then pauses the run
  // or rolls back all nodes. Rolls back if the plan requires it, or if the only upgraded server
  // shows a regression (invariant I32). If a tunnel is down, only pauses the run.
  base::Result<Outcome> handle_failure(const playbook::Step& step, const base::Error& failure);

  // Stops the run in response to a signal, the deadline or a control request.
  base::Result<Outcome> interrupt();

  // Aborts or rolls back the run, after checking that this is possible. An abort leaves healthy
  // upgraded nodes on the new version. Both remove whatever the run added to the cluster.
  base::Result<Outcome> handle_request(const RequestReceived& received);

  // Prepares a paused or killed run for its remaining steps, or continues its abort or rollback.
  base::Result<EarlyOutcome> resume();

  // Returns an outcome that pauses the run if the cluster was changed externally.
  EarlyOutcome stop_on_drift(const cluster::Snapshot& now) const;

 private:
  base::Result<Outcome> pause_or_roll_back(const base::Error& failure);
  bool can_roll_back_first_server() const;
  bool can_undo_regression() const;
  base::Result<Outcome> execute_request(ControlRequest request);
  base::Result<EarlyOutcome> settle_nodes(Intent intent, const std::string& cause);
  base::Result<EarlyOutcome> redo_effects(const std::string& cause);
  base::Result<void> undo_effects();
  base::Result<EarlyOutcome> roll_back_nodes(const std::string& cause);
  base::Result<EarlyOutcome> pause_if_requested();
  base::Result<void> record(const RequestReceived& received);
  EarlyOutcome take_lease();
  Outcome reject(Reason reason, std::string cause);
  std::optional<std::string> find_external_change() const;

  Execution& run_;
};

}  // namespace run
