// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "canary/observer.h"
#include "run/exit_code.h"
#include "run/leases.h"
#include "run/recorder.h"
#include "run/runner_context.h"
#include "run/step_runner.h"

#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace run {

// The command whose result applies to the whole cluster. The others execute single steps.
inline constexpr std::string_view kUpgrade = "upgrade";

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
struct Execution {
  // All arguments must outlive this object.
  Execution(RunnerContext& context, RunnerOptions options, Journal& journal);

  const RunState& state() const { return recorder.state(); }

  using Work = std::function<base::Result<void>(const std::stop_token&)>;

  // Does `work` for the step, and repeats it after a disturbance that says nothing about the members:
  // - The network or a tunnel was away. natsctl waits for the network without a time limit.
  // - The temporary node has ended. It is started again.
  // - A consumer has stalled since its leader was moved, while the step only waits. The
  //   leader is moved back.
  // - A mirror or source has lost its consumer, likewise. Its stream gets another leader.
  // The work is canceled as soon as that is noticed, and also if the run has lost its lease.
  base::Result<void> persist(const playbook::Step& step,
                             const std::stop_token& stop,
                             const Work& work);

  // Executes the step in this way.
  base::Result<void> execute(const playbook::Step& step, const std::stop_token& stop);

  // Waits a few seconds for the readers that the last steps have disturbed.
  base::Result<void> wait_for_readers(const playbook::Step& step, const std::stop_token& stop);

  // Gets or renews the lease, and updates the record at the cluster. Errors: see Leases::hold().
  base::Result<void> hold_lease();

  // Tells the platforms that the run stops, and gives up the lease. A run that `is_over` leaves a
  // record only if it has something to undo. Returns the nodes that keep an outdated copy.
  base::Result<std::vector<std::string>> release_lease(bool is_over);

  base::Result<void> record_failure(const playbook::Step& step, const base::Error& failure);

  // Records the acceptances of the plan that the journal lacks.
  base::Result<void> record_acceptances();

  base::Result<void> record_approval(const std::string& node, const std::string& by);

  // Returns whether a signal, the deadline or a control request tells the run to stop.
  bool is_stop_requested() const;

  // Returns whether the releases and the stores rule out a rollback, by the latest poll.
  bool is_rollback_blocked() const;
  // Asks the hosts why `natsctl rollback` would be refused. Returns nothing while a member is silent.
  findings::Findings find_rollback_obstacles() const;

  std::vector<std::string> silent_members() const;  // by the latest poll

  // Fails unless the snapshot shows every stream and consumer with its leader.
  base::Result<void> check_complete(const cluster::Snapshot& snapshot) const;
  base::Result<cluster::Snapshot> wait_for_complete_snapshot(const playbook::Step& step,
                                                             const std::stop_token& stop);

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
  Leases leases;
  StepRunner steps;

 private:
  base::Result<void> guard_effect(const playbook::Step& step);
  void watch(const playbook::Step& step);
  void observe_canary(const playbook::Step& step);
  std::string find_outage();
  bool may_move_leaders(const playbook::Step& step) const;
  std::vector<cluster::Stall> find_stalls_to_undo(const playbook::Step& step) const;
  actions::GroupKeys find_copies_to_resume(const playbook::Step& step) const;
  base::Result<void> end_stalls(const playbook::Step& step, const std::stop_token& stop);
  const playbook::Step* find_lost_temp_node(const playbook::Step& step);
  base::Result<bool> wait_for_connection(const playbook::Step& step, int interruptions);

  canary::Observer canary_{context.plan, context.poller, *context.flows};
  bool has_begun_change_ = false;  // see platform::Deployment
  std::mutex watch_mutex_;
  std::stop_source disturbance_{std::nostopstate};  // of the current work
  base::Time watched_at_{};
  std::set<std::pair<std::string, std::string>> undone_stalls_;  // key and step
  actions::GroupKeys resumed_copies_;                            // since the last restart
  bool has_restarted_ = false;
};

}  // namespace run
