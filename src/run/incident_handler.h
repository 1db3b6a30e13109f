// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/execution.h"

#include <string>

namespace run {

// Handles all that takes a run off its list of steps: a failed step, drift, a signal, the deadline,
// and a request of the operator. Errors are those of the journal, and ErrorCode::canceled.
class IncidentHandler {
 public:
  explicit IncidentHandler(Execution& run) : run_(run) {}

  // Records the failure, recovers the node if its changes have started, and then pauses the run or
  // rolls back all nodes. It rolls back if the plan says so, or if the only upgraded server does harm that
  // the others do not (I32). While a tunnel is broken, it only pauses.
  base::Result<Outcome> handle_failure(const playbook::Step& step, const base::Error& failure);

  // Ends the run after a signal, at the deadline, or for a control request.
  base::Result<Outcome> interrupt();

  // Aborts or rolls back the run, after checking that this is possible. An abort keeps every node
  // that is healthy on the new release. Both take back what the run has added to the cluster.
  base::Result<Outcome> handle_request(const RequestReceived& received);

  // Prepares a paused or killed run for its remaining steps, or continues its abort or rollback.
  base::Result<EarlyOutcome> resume();

  // Ends the run if the cluster was changed outside this run.
  EarlyOutcome stop_on_drift(const cluster::Snapshot& now) const;

 private:
  base::Result<Outcome> pause_or_roll_back(const base::Error& failure);
  bool can_return_first_server() const;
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
  std::optional<std::string> find_foreign_change() const;

  Execution& run_;
};

}  // namespace run
