// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/exit_code.h"
#include "run/node_leases.h"
#include "run/recorder.h"
#include "run/runner_context.h"
#include "run/step_runner.h"

#include <optional>
#include <string>
#include <vector>

namespace run {

// How a run ends or pauses; also the content of its last event.
struct Outcome {
  Reason reason = Reason::succeeded;
  std::string text;                     // message for the user
  bool is_final = false;                // false: the run can be resumed
  bool is_recorded = true;              // false if a finished run keeps its result
  std::vector<std::string> risks = {};  // see Ending

  static Outcome paused(Reason why, std::string message) {
    return {why, std::move(message), false};
  }

  static Outcome finished(Reason why, std::string message) {
    return {why, std::move(message), true};
  }

  Outcome unless_accepted(std::vector<std::string> entries) && {
    risks = std::move(entries);
    return std::move(*this);
  }
};

// The outcome of a run that ends before its last step; nothing if it continues.
using EarlyOutcome = std::optional<Outcome>;

// What the parts of the runner share: the journal, the leases and the execution of single steps.
// Errors are those of the journal.
struct Execution {
  // All arguments must outlive this object.
  Execution(RunnerContext& context, RunnerOptions options, Journal& journal);

  const RunState& state() const { return recorder.state(); }

  base::Result<void> take_leases() { return leases.take_all(options.lease_owner_state); }

  // Returns the reason for a stop because a lease is missing.
  Reason missing_lease_reason() const;

  // Records the acceptances of the plan that the journal lacks.
  base::Result<void> record_acceptances();

  base::Result<void> record_approval(const std::string& node, const std::string& by);

  // Returns whether a signal, the deadline or a control request tells the run to stop.
  bool is_stop_requested() const;

  // Stops a step that is executed again. A requested rollback ignores graceful stops.
  std::stop_token repeat_stop_token() const {
    return state().request ? options.immediate : options.graceful;
  }

  // Fails unless the snapshot shows every stream and consumer with its leader.
  base::Result<void> check_complete(const cluster::Snapshot& snapshot) const;
  base::Result<cluster::Snapshot> wait_for_complete_snapshot(const playbook::Step& step);

  // Records the state of the nodes, with which gates compare the state after a change.
  // `version`: recorded instead of the current one, unless empty.
  base::Result<void> record_baseline(const cluster::Snapshot& snapshot,
                                     const std::vector<std::string>& nodes,
                                     const std::string& version = {});

  // Returns the outcome of a run whose steps are done: the given one, unless an application that the
  // run has disconnected is gone.
  base::Result<Outcome> finish_unless_clients_missing(Reason reason, const std::string& text);

  // Removes the files of the temporary node, unless it is present or not of this run.
  base::Result<void> remove_temp_node_files();

  RunnerContext& context;
  const RunnerOptions options;
  Recorder recorder;
  NodeLeases leases;
  StepRunner steps;
};

}  // namespace run
