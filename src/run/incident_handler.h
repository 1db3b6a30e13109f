// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/incident.h"

#include <set>
#include <string>

namespace run {

// Handles everything that interrupts the normal sequence of steps: a failed step, drift, a signal,
// the deadline, or an operator request. Methods fail only with journal errors or
// ErrorCode::canceled.
class IncidentHandler {
 public:
  explicit IncidentHandler(Execution& run) : run_(run) {}

  // Decides on the response to a failed step (failure_policy.h), journals both, and carries it out.
  // Returns nullopt if the run or its abort continues. `took` is the time for which the step has
  // already waited.
  base::Result<EarlyOutcome> handle_failure(const playbook::Step& step,
                                            const Failure& failure,
                                            Attempt attempt = Attempt::first,
                                            base::nanoseconds took = {});

  // See run::settle_node().
  base::Result<EarlyOutcome> settle(const std::string& node,
                                    Intent intent,
                                    const std::string& cause);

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
  base::Result<EarlyOutcome> wait_for_cluster(const playbook::Step& step, base::nanoseconds took);
  base::Result<EarlyOutcome> undo_step(const playbook::Step& step, const Decision& decision);
  base::Result<Outcome> stop_after(const playbook::Step& step, const Decision& decision);
  base::Result<Outcome> execute_request(ControlRequest request);
  base::Result<EarlyOutcome> settle_nodes(Intent intent, const std::string& cause);
  base::Result<void> undo_effects();
  base::Result<EarlyOutcome> roll_back_nodes(const std::string& cause);
  base::Result<EarlyOutcome> pause_if_requested();
  base::Result<void> record(const RequestReceived& received);
  EarlyOutcome take_lease();
  Outcome reject(Reason reason, std::string cause);

  Execution& run_;
  std::set<std::string> repeated_steps_;
};

}  // namespace run
