// SPDX-License-Identifier: Apache-2.0
#include "run/recovery.h"

#include "config/config_files.h"
#include "playbook/maintenance.h"
#include "playbook/reload.h"
#include "playbook/turn.h"
#include "run/incident.h"
#include "run/rollback_checks.h"

#include <algorithm>

#include <fmt/format.h>

namespace run {

namespace {

using actions::ServerState;
using base::Error;
using base::ErrorCode;
using base::Result;
using playbook::Step;

class NodeRecovery {
 public:
  NodeRecovery(Execution& run,
               const std::string& node,
               const std::string& cause,
               FailureHandler on_failure = nullptr)
      : run_(run), node_(node), cause_(cause), on_failure_(std::move(on_failure)) {}

  Result<EarlyOutcome> settle(Intent intent, NodePhase phase) {
    const auto seen = observe();
    // If the host is unreachable, leave a pending or already changed server as it is.
    if (!seen && intent != Intent::roll_back && (is_changed(phase) || phase == NodePhase::pending))
      return EarlyOutcome();
    if (!seen && seen.error().code == ErrorCode::timeout) {
      return EarlyOutcome(Outcome::paused(
          Reason::connection_lost,
          fmt::format(
              "{}\nThe host of {} cannot be reached: {}", cause_, node_, seen.error().what)));
    }
    if (!seen) return not_recovered(seen.error());

    const auto move = next_move(phase, *seen, intent);
    if (move == Move::none || is_left_to_operator(phase, *seen, intent)) return EarlyOutcome();
    if (move == Move::skip_ahead) return skip_ahead();
    if (move == Move::complete) return complete();
    // If reverting is blocked, leave the server upgraded or stopped rather than risk data loss.
    if (!seen->blocker.empty()) return not_recovered(Error(ErrorCode::refused, seen->blocker));
    // A rollback that paused after the restart resumes as a rollback, not as a failure recovery.
    const bool is_rollback = move == Move::roll_back ||
                             (intent == Intent::roll_back && phase == NodePhase::rolling_back &&
                              seen->server == ServerState::previous);
    return revert(move, is_rollback);
  }

  Result<EarlyOutcome> restart() { return revert(Move::recover, true); }

 private:
  // The operator's maintenance command may restart the server, even with a different version.
  // natsctl neither counts the node as done nor undoes that restart.
  bool is_left_to_operator(NodePhase phase, const Observation& seen, Intent intent) const {
    return playbook::maintains(run_.state().steps, node_) && phase < NodePhase::activated &&
           intent != Intent::roll_back && seen.server != ServerState::down &&
           seen.server != ServerState::original;
  }

  std::vector<Step> steps(Move move) const { return steps_of(move, run_.state(), node_); }

  StepResult execute(const Step& step) { return run_.execute(step, run_.options.immediate); }

  Result<Observation> observe() { return run_.context.observe(run_.state(), node_); }

  // Returns whether the run has made the server reload its config. False if the server does not respond.
  bool has_reloaded() const {
    const auto& state = run_.state();
    if (!std::ranges::contains(playbook::reloaded_nodes(state.steps), node_)) return false;
    const auto now = run_.context.poller.fetch(cluster::Freshness::health(node_));
    const auto* sample = now.find(node_);
    return sample && sample->varz &&
           config::has_loaded_since(state.before.at(node_), *sample->varz);
  }

  Result<EarlyOutcome> skip_ahead() {
    const auto text =
        fmt::format("not required: {} was restarted outside this run and is already running {}",
                    node_,
                    run_.state().release);
    for (const auto& step : steps(Move::skip_ahead)) {
      TRY(run_.steps.record_start(step));
      TRY(run_.recorder.record(
          {.step = step.id, .node = node_, .text = text, .data = StepFinished{}}));
    }
    return complete();
  }

  Result<EarlyOutcome> complete() {
    for (const auto& step : steps(Move::complete)) {
      const auto done = execute(step);
      if (done) continue;
      if (done.failure().is_canceled()) return done.failure().error;
      return on_failure_(step, done.failure());
    }
    return EarlyOutcome();
  }

  // Waits until the other nodes are healthy (I1), and checks the node's next start (I5). Then records
  // the baseline for the gates of the rollback: the current process must be replaced, and the version
  // must be the previous one again.
  StepResult prepare_rollback(const Step& first, const std::stop_token& stop) {
    const auto& context = run_.context;
    const auto& plan = context.plan;
    TRY(run_.steps.wait_for_other_nodes(first, plan.policy.gates.stable_for, stop));
    TRY(run_.steps.wait_for_ready_peers(first, stop));
    TRY(findings::refusal(
        check_node_rollback(plan, run_.state(), node_, {context.executors, context.poller}),
        plan.policy.accept));
    TRY(run_.record_baseline(context.poller.fetch(), {node_}, run_.state().version_before(node_)));
    return run_.recorder.reserve();
  }

  Result<EarlyOutcome> revert(Move move, bool is_rollback) {
    const auto list = steps(move);
    const bool restarts = move != Move::deactivate;
    if (restarts && steps(Move::recover).empty())
      return not_recovered(Error(ErrorCode::invalid, "the playbook has no recovery steps"));

    if (move == Move::roll_back) {
      const auto ready =
          run_.run_with_retries(list.front(), run_.options.immediate, [&](const auto& stop) {
            return prepare_rollback(list.front(), stop);
          });
      if (!ready) return not_rolled_back(ready.failure());
    }

    TRY(run_.recorder.record(
        {.node = node_, .text = cause_, .data = RecoveryStarted{is_rollback}}));
    for (auto step : list) {
      // Do not run a command twice. The other steps are idempotent.
      if (step.runs_command() && run_.state().done.contains(step.id)) continue;
      // A server that has neither restarted nor reloaded needs no health check.
      if (step.gate && !restarts && !step.type().changes() && !has_reloaded()) step.gate.reset();
      auto done = execute(step);
      if (done) continue;
      auto& failure = done.failure();
      if (restarts || failure.is_canceled() || failure.progress == Progress::pending ||
          !has_reloaded()) {
        failure.error = std::move(failure.error).in(step.id);
        return give_up(move, failure);
      }
      // The reload did not undo the change, so restart. The server still has clients, so use the
      // quorum checks of a rollback.
      TRY(run_.record_failure(step, failure, {.evidence = Evidence::change_rejected}));
      return restart();
    }

    if (is_rollback) {
      if (auto early = TRY(compare_data())) return early;
    }
    TRY(run_.recorder.record({.node = node_, .data = RecoveryFinished{true, restarts}}));
    return EarlyOutcome();
  }

  // The node stays in its phase after a failure, so that the comparison is repeated.
  Result<EarlyOutcome> compare_data() {
    for (const auto& step : playbook::turn_of(run_.state().steps, node_).after_rollback) {
      const auto done = execute(step);
      if (done) continue;
      if (done.failure().is_canceled()) return done.failure().error;
      TRY(run_.record_failure(step, done.failure(), {.step = StepState::not_revertible}));
      const auto text = fmt::format("{} was rolled back to {}, but {}",
                                    node_,
                                    run_.state().version_before(node_),
                                    done.failure().error.what);
      return EarlyOutcome(Outcome::paused(Reason::step_failed, text).after(done.failure()));
    }
    return EarlyOutcome();
  }

  Result<EarlyOutcome> give_up(Move move, Failure failure) {
    auto& error = failure.error;
    if (failure.is_canceled()) return error;
    const auto seen = observe();
    if (seen && !seen->has_started && seen->server != ServerState::down &&
        seen->server != ServerState::original &&
        reason_to_pause(run_, failure) == Reason::no_progress)
      return EarlyOutcome(Outcome::paused(Reason::no_progress, cause_ + "\n" + error.what));

    for (auto step : steps(Move::recover)) {
      if (!seen || seen->server != ServerState::down || !step.restarts_member()) continue;
      step.gate.reset();
      if (execute(step)) error.what += "; the server was started with the installed version";
    }
    TRY(run_.recorder.record({.node = node_, .text = error.what, .data = RecoveryFinished{}}));

    if (move != Move::roll_back || !seen || seen->server != ServerState::target)
      return not_recovered(failure);
    // The next start must use the version that is running now (I26).
    const auto kept = execute(steps(Move::complete).front());
    return kept ? not_rolled_back(failure) : not_recovered(kept.failure());
  }

  Result<EarlyOutcome> not_rolled_back(const Failure& why) const {
    if (why.is_canceled()) return why.error;
    const auto text = fmt::format(
        "{}\n{} was not rolled back and is still running: {}", cause_, node_, why.error.what);
    return EarlyOutcome(Outcome::paused(Reason::step_failed, text).after(why));
  }

  Result<EarlyOutcome> not_recovered(const Failure& why) const {
    if (why.is_canceled()) return why.error;
    return EarlyOutcome(
        Outcome::paused(
            Reason::recovery_failed,
            fmt::format("{}\n{} was not recovered: {}\nThe server needs manual intervention.",
                        cause_,
                        node_,
                        why.error.what))
            .after(why));
  }

  Execution& run_;
  const std::string& node_;
  const std::string& cause_;
  const FailureHandler on_failure_;  // not needed for Intent::recover, which completes no change
};

}  // namespace

Result<EarlyOutcome> settle_node(Execution& run,
                                 const std::string& node,
                                 Intent intent,
                                 const std::string& cause,
                                 const FailureHandler& on_failure) {
  return NodeRecovery(run, node, cause, on_failure).settle(intent, run.state().phase_of(node));
}

bool needs_restart_to_undo(const Step& failed, const Failure& failure) {
  return failed.action == playbook::kAnalyzeCanary &&
         failure.evidence == Evidence::failed_health_check;
}

Result<EarlyOutcome> revert_by_restart(Execution& run,
                                       const std::string& node,
                                       const std::string& cause) {
  return NodeRecovery(run, node, cause).restart();
}

Result<EarlyOutcome> recover_together(Execution& run,
                                      const Step& failed,
                                      const std::string& cause) {
  if (!playbook::file_source_of(run.state().steps).empty()) {
    auto undo = as_undo(failed);
    undo.gate.reset();
    TRY(run.try_to_execute(undo));
  }
  for (const auto& node : playbook::nodes_of_step(failed)) {
    if (auto early =
            TRY(NodeRecovery(run, node, cause).settle(Intent::recover, NodePhase::recovering)))
      return early;
  }
  return EarlyOutcome();
}

}  // namespace run
