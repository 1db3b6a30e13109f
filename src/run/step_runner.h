// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/common/best_effort.h"
#include "gates/recovery_watch.h"
#include "run/exit_watch.h"
#include "run/recorder.h"
#include "run/runner_context.h"

#include <map>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

namespace run {

using actions::Failure;
using actions::StepResult;

// Executes one step: journals the intent, checks whether the change is already applied, applies it,
// waits at the health gate, and journals the result.
//
//   step_started -> (step_skipped | apply) -> waiting... -> step_finished
//
// The intent is synced to disk before the change. A skipped step still waits at its gate, which
// verifies the change after a crash. If a newly started server exits during the gate, the start is
// retried once. After a second exit, the step fails immediately with the server's last log lines.
// Until the next restart, every gate fails if that server cannot rejoin its Raft groups. If a changed
// server has crashed, every gate fails but that of a restart or of a revert.
class StepRunner {
 public:
  struct Guard {
    // Called after a step is journaled and before it makes its change. An error prevents the
    // change.
    std::function<base::Result<void>(const playbook::Step&)> before_effect;
    std::function<void(const playbook::Step&)> while_waiting;  // called from any thread
    std::optional<base::Time> deadline = {};                   // the run's deadline
  };

  StepRunner(RunnerContext& context, Recorder& recorder, ExitWatch& exits, Guard guard)
      : context_(context), recorder_(recorder), exits_(exits), guard_(std::move(guard)) {}

  // Executes the step. On failure the step remains started but unfinished, and the caller decides
  // how to proceed. Canceled by `stop`. Also fails if the journal cannot be written.
  StepResult execute(const playbook::Step& step, const std::stop_token& stop);

  // Journals the intent to execute the step.
  base::Result<void> record_start(const playbook::Step& step);

  // Waits until the platform (such as Kubernetes) reports that the other servers are ready for
  // client traffic, so that the server targeted by `step` can be stopped safely.
  base::Result<void> wait_for_ready_peers(const playbook::Step& step, const std::stop_token& stop);

  // Waits until fresh samples show that all other nodes have been healthy for `stable_for`. Called
  // before a node is stopped (invariant I1).
  StepResult wait_for_other_nodes(const playbook::Step& step,
                                  base::nanoseconds stable_for,
                                  const std::stop_token& stop);

  // Waits until every server is healthy. Gives up after `timeout` without progress.
  StepResult wait_for_recovery(const playbook::Step& step,
                               base::nanoseconds timeout,
                               const std::stop_token& stop);

  // Waits briefly until every Raft group would keep its quorum without the step's server.
  base::Result<void> wait_for_quorum_without_node(const playbook::Step& step,
                                                  const std::stop_token& stop);

  // Moves the leadership of consumers that stalled after a leader change back to their previous
  // leaders. Best effort (invariant I29). `step` is the upcoming step.
  base::Result<void> return_leaders(const playbook::Step& step,
                                    const std::vector<cluster::Stall>& stalls,
                                    const std::stop_token& stop);

  // Restarts replication for mirrors and sourcing streams that have lost their internal consumer,
  // by moving their stream leaders. Best effort (invariant I29).
  base::Result<void> resume_copies(const playbook::Step& step,
                                   const actions::GroupKeys& streams,
                                   const std::stop_token& stop);

  // Journals the step-downs and disconnects since the last call, if there were any.
  base::Result<void> record_disruptions(const playbook::Step& step = {});

  // Records in the journal what the step is waiting for. Frequent updates are rate-limited.
  void report_progress(const playbook::Step& step, std::string text, StepWaiting waiting = {});

 private:
  class ActionCall;
  using Check = std::function<StepResult()>;  // a failure ends the wait at a gate

  void report_conditions(const playbook::Step& step,
                         const std::vector<gates::ConditionResult>& results,
                         const std::string& cause);

  // Information collected during one attempt at the current step.
  struct Attempt {
    std::vector<std::string> notes;
    std::optional<actions::ReconnectVerdict> verdict;
    std::optional<base::ProcessId> started;  // the server process that the step started
    Event last_wait = {};                    // last gate results; no text if all were met
  };

  base::Result<const actions::Action*> find_action(const playbook::Step& step) const;
  StepResult apply_and_wait(const playbook::Step& step, const std::stop_token& stop);
  base::Result<void> check_started_server(const playbook::Step& step, Failure& failure);
  StepResult check_no_crash(const playbook::Step& step);
  void add_notes(base::Error& error) const;
  StepResult apply(const playbook::Step& step, const std::stop_token& stop);
  StepResult wait_at_gate(const playbook::Step& step,
                          const std::stop_token& stop,
                          const Check& own_check = nullptr);
  StepResult wait_at_own_gate(const playbook::Step& step, const std::stop_token& stop);
  bool expects_short_outage(const std::string& node) const;
  bool continues_through_split(plan::Plan& plan, const gates::Lag& lag);
  StepResult wait_until_safe_to_stop(const playbook::Step& step, const std::stop_token& stop);
  base::Result<void> record_data_at_stop(const std::string& node);
  Check watch_started_server(const playbook::Step& step);

  RunnerContext& context_;
  Recorder& recorder_;
  ExitWatch& exits_;
  const Guard guard_;
  Attempt attempt_;
  std::optional<base::Time> last_change_;  // when natsctl last changed the cluster
  std::mutex progress_mutex_;              // parallel steps report progress from several threads
  std::string last_progress_;
  std::optional<base::Time> last_progress_at_;
  // When each progress message was last journaled, for rate limiting. Messages that differ only in
  // their numbers share an entry.
  std::map<std::string, base::Time> similar_progress_at_;
};

}  // namespace run
