// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check_table.h"
#include "run/recovery.h"

#include <string>

namespace run {

// Handles all that takes a run off its list of steps: a failed step, drift, a missing lease, a
// signal, the deadline, a request of the operator, and a completed step whose effect is gone.
//
// They share one class because each can lead to another. A rollback adds the temporary node again,
// that step can fail or be interrupted, and a failure can start a rollback.
class IncidentHandler {
 public:
  IncidentHandler(Execution& run, Recovery& recovery) : run_(run), recovery_(recovery) {}

  // Records the failure, recovers the node if its changes have started, and then pauses the run or
  // rolls back all nodes. While a tunnel is broken, it only pauses.
  base::Result<Outcome> handle_failure(const playbook::Step& step, const StepOutcome& failure);

  // Pauses the run, or rolls back all nodes if the plan says so (policy.on_failure).
  base::Result<Outcome> pause_or_roll_back(const StepOutcome& failure);

  // Ends the run because leases are missing.
  Outcome lease_outcome(const base::Error& error) const;

  // Ends the run after a signal, at the deadline, or for a control request.
  base::Result<Outcome> interrupt();

  // Aborts or rolls back the run, after checking that this is possible.
  base::Result<Outcome> handle_request(const RequestReceived& received);

  // Aborts: keeps every node that is healthy on the new release, recovers the node in progress
  // otherwise, and removes the temporary node.
  // Rolls back: recovers every changed node.
  base::Result<Outcome> execute_request(ControlRequest request);

  // Ends the run if the cluster was changed outside this run. Starts the node in progress first.
  base::Result<EarlyOutcome> stop_on_drift();

  // Executes a completed step again whose effect is gone.
  base::Result<EarlyOutcome> repeat(const playbook::Step& step);

  // Adds the temporary node again if it no longer runs although the journal says so: it may have
  // crashed or expired. `also_if_removed`: also if this run has removed it.
  base::Result<EarlyOutcome> restore_temp_node(bool also_if_removed);

 private:
  base::Result<Outcome> abort();
  base::Result<StepOutcome> keep_on_new_release(const std::string& node);
  Outcome recovery_failed(const std::string& node, const std::string& cause) const;
  base::Result<EarlyOutcome> clean_up(const std::string& cause);
  base::Result<EarlyOutcome> add_replicas_again(const std::string& cause);
  base::Result<EarlyOutcome> roll_back_nodes(const std::string& cause);
  base::Result<EarlyOutcome> prepare_rollback(const playbook::Step& first,
                                              const std::string& cause);
  base::Result<EarlyOutcome> pause_if_requested();
  base::Result<void> record(const RequestReceived& received);
  Outcome reject(Reason reason, std::string cause);
  std::string next_to_roll_back(const std::vector<std::string>& nodes) const;
  checks::LiveCluster live_cluster() const;
  std::optional<std::string> find_foreign_change() const;

  Execution& run_;
  Recovery& recovery_;
};

}  // namespace run
