// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/incident_handler.h"

#include <functional>
#include <set>
#include <stop_token>
#include <string>

namespace run {

// Executes and journals the steps of a run, and handles failures and cancellation.
//
//   - Steps run in list order; completed steps are not repeated. The node order is
//     recomputed before each node, and any new order is journaled.
//   - Before a node's first change, all other nodes are healthy (invariant I1). After a failed gate no
//     further node is changed (invariant I8).
//   - Between two nodes, the run waits for any required approval or hold release (approval.h).
//   - If a step fails after its node's changes have started, the node is recovered. Then the run
//     pauses, or rolls back all nodes if the plan requires it (policy.on_failure).
//   - After a crash of a changed server, no further server is changed (exit_watch.h).
//   - A run that another run has taken over makes no further changes (leases.h).
//   - If a check or a hook fails after its node has been fully changed, the node is not reverted.
//   - Whatever the run has lent to the cluster is removed when it pauses or ends (provisions/).
//   - The run pauses only between nodes, when the cluster is healthy. An immediate stop takes
//     effect at once.
//   - After kill -9 at any point, resume() with the same journal leads to the same result.
//
// Methods fail only with journal errors; a change that cannot be journaled is not made.
// Runs in the caller's thread. It prints nothing: all outputs read the journal.
class Runner {
 public:
  // Creates a runner for the run stored in `journal`. `context` and `journal` must outlive the
  // runner.
  Runner(RunnerContext& context, RunnerOptions options, Journal& journal)
      : run_(context, std::move(options), journal) {}

  // Starts a new run with an empty journal. `found` holds the preflight findings.
  base::Result<Outcome> begin(RunStarted started, findings::Findings found = {});

  // Resumes a run that was paused, halted, interrupted or killed. Continues a pending abort or
  // rollback.
  base::Result<Outcome> resume();

  // Aborts or rolls back a run that no process is executing, including a finished run.
  base::Result<Outcome> handle_request(ControlRequest request);

  const RunState& state() const { return run_.state(); }

  bool holds_lease() const { return run_.leases.is_held(); }  // thread-safe

 private:
  base::Result<Outcome> run_to_end(const std::function<base::Result<Outcome>()>& work);
  base::Result<Outcome> execute_steps();
  base::Result<EarlyOutcome> stop_if_requested();
  bool has_current_template(const std::string& node, const cluster::Snapshot& now) const;
  base::Result<bool> update_node_order(const playbook::Step& next, const cluster::Snapshot& now);
  base::Result<EarlyOutcome> execute_or_handle_failure(const playbook::Step& step);
  StepResult execute(const playbook::Step& step);
  StepResult prepare_change(const playbook::Step& step, const std::stop_token& stop);
  base::Result<void> renew_baseline(const playbook::Step& step);
  base::Result<void> check_accepts_clients(const std::string& node) const;
  base::Result<void> check_config(const std::string& node) const;
  void blame_edited_config(Failure& failure) const;
  base::Result<EarlyOutcome> repeat_verification();
  base::Result<void> record_lost_messages();
  std::optional<std::string> find_lost_messages() const;
  EarlyOutcome finish_changes();
  base::Result<Outcome> final_outcome();

  Execution run_;
  IncidentHandler incidents_{run_};
  // The steps executed by this process, as opposed to an earlier process that worked on the same
  // run.
  std::set<std::string> executed_;
  std::size_t verified_exits_ = 0;  // the number of RunState::exits at the last verification
};

}  // namespace run
