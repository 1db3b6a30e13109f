// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/common/help.h"
#include "gates/rejoin_watch.h"
#include "run/recorder.h"
#include "run/runner_context.h"

#include <map>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

namespace run {

// Executes one step: journals the intent, checks whether its effect is already present, applies it,
// waits for its gate and journals the result.
//
//   step_started -> (step_skipped | apply) -> waiting... -> step_finished
//
// The intent is synced to disk before the effect. A skipped step still waits for its gate, which
// verifies the effect after a crash. If a server exits while the gate of its start is waiting, it
// is started once more; after a second exit the step fails at once, with the server's last log
// lines. Every gate up to the next restart fails if that server makes no progress in rejoining its groups.
class StepRunner {
 public:
  struct Guard {
    // Called after an intent is journaled and before its effect. An error prevents the effect.
    std::function<base::Result<void>(const playbook::Step&)> before_effect;
    std::function<void(const playbook::Step&)> while_waiting;  // from any thread
    std::optional<base::Time> deadline = {};                   // of the run
  };

  StepRunner(RunnerContext& context, Recorder& recorder, Guard guard)
      : context_(context), recorder_(recorder), guard_(std::move(guard)) {}

  // Executes the step. Unless it succeeds, it stays started but not finished, and the caller decides
  // how to proceed. It is canceled if `stop` is requested, and fails if the journal does.
  base::Result<void> execute(const playbook::Step& step, const std::stop_token& stop);

  // Waits until the platform sends clients to the other servers, so that it can do without the step's.
  base::Result<void> wait_for_ready_peers(const playbook::Step& step, const std::stop_token& stop);

  // Invariant I1: before a node is stopped, waits until all other nodes are healthy in new samples,
  // for the duration `stable_for`.
  base::Result<void> wait_for_other_nodes(const playbook::Step& step,
                                          base::nanoseconds stable_for,
                                          const std::stop_token& stop);

  // Help (I29): returns the leadership of stalled consumers to the server under which they
  // flowed, since a step has moved it. `step` is the next one.
  base::Result<void> return_leaders(const playbook::Step& step,
                                    const std::vector<cluster::Stall>& stalls,
                                    const std::stop_token& stop);

  // Help (I29): gives another leader to mirrors and sources that have lost their consumer.
  base::Result<void> resume_copies(const playbook::Step& step,
                                   const actions::GroupKeys& streams,
                                   const std::stop_token& stop);

  // Returns what the restarted server had not rejoined at the end of the last gate.
  const gates::Lag& lag() const { return lag_; }

  // Records what the step waits for, rate-limited.
  void report_progress(const playbook::Step& step, std::string text, StepWaiting waiting = {});

 private:
  void report_conditions(const playbook::Step& step,
                         const std::vector<gates::ConditionResult>& results);

  // What became known during one attempt at the current step.
  struct Attempt {
    std::vector<std::string> notes;
    std::optional<actions::ReconnectVerdict> verdict;
    std::optional<base::ProcessId> started;  // as in actions::Context
    bool start_failed = false;               // the server could not be run, or has exited
    Event last_wait = {};                    // for conditions; it has no text if all were met
  };

  base::Result<const actions::Action*> find_action(const playbook::Step& step) const;
  actions::Context action_context(const playbook::Step& step, const std::stop_token& stop);
  base::Result<void> apply_and_wait(const playbook::Step& step, const std::stop_token& stop);
  base::Error with_notes(base::Error error) const;
  base::Result<void> apply(const playbook::Step& step, const std::stop_token& stop);
  base::Result<void> wait_at_gate(const playbook::Step& step,
                                  const std::stop_token& stop,
                                  const std::function<std::string()>& find_failure = nullptr);
  bool goes_on_through_split(plan::Plan& plan);
  base::Result<void> wait_until_dispensable(const playbook::Step& step,
                                            const std::stop_token& stop);
  base::Result<void> record_data_at_stop(const std::string& node);
  std::function<std::string()> exit_of_started_server(const playbook::Step& step);

  RunnerContext& context_;
  Recorder& recorder_;
  const Guard guard_;
  Attempt attempt_;
  gates::Lag lag_;
  std::optional<base::Time> last_change_;  // see gates::GateRequest
  std::mutex progress_mutex_;  // the threads of a parallel step report their progress, too
  std::string last_progress_;
  std::optional<base::Time> last_progress_at_;
  // Time of the last progress event, by its text without numbers.
  std::map<std::string, base::Time> similar_progress_at_;
};

}  // namespace run
