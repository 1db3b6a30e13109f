// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/canary_watch.h"
#include "run/exit_code.h"
#include "run/history_writer.h"
#include "run/leases.h"
#include "run/provisions/provisions.h"
#include "run/recorder.h"
#include "run/runner_context.h"
#include "run/step_runner.h"

#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace run {

// The name of the `upgrade` command. Unlike other commands, `upgrade` stores its progress in the
// cluster, and finishes by checking that no server is left on an old version.
inline constexpr std::string_view kUpgrade = "upgrade";

// Describes why a run finished or paused. Recorded in the run's last event.
struct Outcome {
  Reason reason = Reason::succeeded;
  std::string text;                     // message for the user
  bool is_final = false;                // false: the run can be resumed
  bool is_recorded = true;              // false: the run keeps its previous result
  std::vector<std::string> risks = {};  // risks that must be accepted to continue
  std::optional<Failure> failure = {};  // of the step that stopped the run
  std::string kept_for_quorum = {};     // a failed server that could not be reverted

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

  Outcome after(const Failure& cause) && {
    failure = cause;
    return std::move(*this).unless_accepted(cause.error.risks);
  }
};

// The outcome of a run that stops before its last step, or nullopt if the run continues.
using EarlyOutcome = std::optional<Outcome>;

// State and operations shared by the runner's components: the journal, the leases and step
// execution.
struct Execution {
  // Sets up execution of the run stored in `journal`. `context` and `journal` must outlive this
  // object.
  Execution(RunnerContext& context, RunnerOptions options, Journal& journal);

  const RunState& state() const { return recorder.state(); }

  using Work = std::function<StepResult(const std::stop_token&)>;

  // Converges the provisions, and runs `work` for the step. Retries it after a disruption that is unrelated to the health of
  // the cluster members:
  // - The network or a tunnel was down. natsctl waits for the network indefinitely.
  // - A provision was lost. It is added again.
  // - A consumer stalled after a leader move, during a read-only step. The leader is moved back.
  // - A mirror or source lost its consumer during a read-only step. The stream leader is moved.
  // The work is canceled as soon as a disruption is detected or the run loses its lease. Fails if a
  // changed server has crashed, unless the step reverts a server or completes a restart (I37).
  StepResult run_with_retries(const playbook::Step& step,
                              const std::stop_token& stop,
                              const Work& work);

  // Executes the step, retrying it after disruptions such as a network outage (see
  // run_with_retries()).
  StepResult execute(const playbook::Step& step, const std::stop_token& stop);

  // Executes a step that is optional in an abort or rollback. Journals its failure, and fails only with
  // journal errors or ErrorCode::canceled.
  base::Result<void> try_to_execute(const playbook::Step& step);

  // Waits a few seconds for consumers disrupted by recent steps to resume.
  base::Result<void> wait_for_consumers(const playbook::Step& step, const std::stop_token& stop);

  // Acquires or renews the run's lock on the cluster (its lease), and updates the record of the run
  // that is stored on the nodes. See Leases::hold() for errors.
  base::Result<void> hold_lease();

  // Keeps every member on its version while the run waits or is stopped (I46).
  void hold_members();

  // Tells the deployment platforms that the run is stopping, and releases the run's lock on the
  // cluster. If the run has finished and no changes remain to be undone, also deletes
  // the record of the run that is stored on the nodes. Returns the nodes on which that record could
  // not be updated.
  base::Result<std::vector<std::string>> release_lease(const Outcome& outcome);

  // Journals the failure with the response of the failure policy.
  base::Result<void> record_failure(const playbook::Step& step,
                                    const Failure& failure,
                                    const Incident& incident);

  // Writes the risks that the operator has accepted to the journal, skipping any already recorded.
  base::Result<void> record_acceptances();

  base::Result<void> record_approval(const std::string& node, const std::string& by);

  // Returns whether the run should stop because of a signal, the deadline or a control request.
  bool is_stop_requested() const;

  // Returns what stands in the way of a rollback, given these problems of the cluster. Runs the
  // rollback checks on the hosts, unless a host may be unreachable or `asks_hosts` is false. The
  // risks of the last stop then still apply.
  RollbackObstacles find_rollback_obstacles(const std::vector<cluster::Diagnosis>& problems,
                                            bool asks_hosts = true) const;

  // Verifies that the snapshot reports a leader for every stream and consumer, and returns an error
  // otherwise.
  base::Result<void> check_complete(const cluster::Snapshot& snapshot) const;
  base::Result<cluster::Snapshot> wait_for_complete_snapshot(const playbook::Step& step,
                                                             const std::stop_token& stop);

  // Records the nodes' current state as the baseline that health gates compare against after a
  // change. A non-empty `version` is recorded instead of the running version.
  base::Result<void> record_baseline(const cluster::Snapshot& snapshot,
                                     const std::vector<std::string>& nodes,
                                     const std::string& version = {});

  // Builds the outcome of a completed run from `reason` and `text`. If a disconnected application
  // has not reconnected, uses Reason::clients_missing instead of `reason`.
  base::Result<Outcome> finish_unless_clients_missing(Reason reason, const std::string& text);

  RunnerContext& context;
  const RunnerOptions options;
  Recorder recorder;
  Leases leases;
  ExitWatch exits;
  StepRunner steps;
  HistoryWriter history{context, recorder};
  Provisions provisions{*this};
  CanaryWatch canary{context, recorder.state()};
  // The number of RunState::exits from which the cluster has recovered. Later ones may explain a
  // failure.
  std::size_t handled_exits = recorder.state().exits.size();

 private:
  base::Result<void> guard_effect(const playbook::Step& step);
  void watch(const playbook::Step& step);
  StepResult check_no_crash(const playbook::Step& step);
  std::string find_outage();
  bool may_move_leaders(const playbook::Step& step) const;
  std::vector<cluster::Stall> find_stalls_to_undo(const playbook::Step& step) const;
  actions::GroupKeys find_copies_to_resume(const playbook::Step& step) const;
  base::Result<void> end_stalls(const playbook::Step& step, const std::stop_token& stop);
  base::Result<bool> wait_for_connection(const playbook::Step& step, int interruptions);

  bool has_begun_change_ = false;                              // see platform::Deployment
  const std::thread::id thread_ = std::this_thread::get_id();  // of the runner
  std::mutex watch_mutex_;
  std::stop_source disturbance_{std::nostopstate};  // cancels the current work
  base::Time watched_at_{};
  std::set<std::pair<std::string, std::string>> undone_stalls_;  // (group key, step ID)
  actions::GroupKeys resumed_copies_;                            // since the last restart
  bool has_restarted_ = false;
};

}  // namespace run
