// SPDX-License-Identifier: Apache-2.0
#include "run/resumption.h"

#include "run/rollback_steps.h"

namespace run {

using base::Result;
using playbook::Step;

Result<EarlyOutcome> Resumption::prepare() {
  const auto& state = run_.state();
  const bool was_killed = state.phase == Phase::running;
  const bool was_failing = was_killed && state.failed;
  const auto cause = state.message;
  const auto unanswered = state.unanswered;
  TRY(run_.recorder.record({.data = RunResumed{run_.options.user, run_.options.oversight}}));
  if (!unanswered.empty()) TRY(run_.record_approval(unanswered, run_.options.user));
  TRY(run_.record_acceptances());
  if (state.request != ControlRequest::abort) {
    if (auto early = TRY(incidents_.stop_on_drift())) return early;
  }
  if (state.request) return EarlyOutcome(TRY(incidents_.execute_request(*state.request)));
  if (state.recovering || was_failing) {
    if (auto early = TRY(complete_recovery())) return early;
    // After a pause, the operator has seen the failure and wants to go on.
    if (was_killed) return EarlyOutcome(TRY(incidents_.pause_or_roll_back({.error = cause})));
  }
  if (auto early = TRY(restart_node_upgrade())) return early;
  return restart_stopped_nodes();
}

Result<EarlyOutcome> Resumption::complete_recovery() {
  if (auto leased = recovery_.take_leases(); !leased)
    return EarlyOutcome(Outcome::paused(run_.missing_lease_reason(), leased.error().what));
  const auto& state = run_.state();
  const auto cause = state.message;
  const auto* step = state.failed ? state.find(*state.failed) : nullptr;
  const auto node = state.recovering.value_or(step != nullptr ? step->node : "");
  const bool keeps_release = !state.recovering && state.is_changed(node);
  if (!node.empty() && !keeps_release && state.has_started(node) &&
      !TRY(recovery_.recover(node, cause)).succeeded())
    return EarlyOutcome(Outcome::paused(Reason::recovery_failed, cause));
  return EarlyOutcome();
}

// Restarts the upgrade of the node in progress with its drain if its server was stopped but runs
// the old release again, for example after a power failure or because a supervisor or an operator
// started it.
Result<EarlyOutcome> Resumption::restart_node_upgrade() {
  const auto node = run_.state().node_in_progress();
  if (node.empty() || !was_stopped(run_.state(), node) || !recovery_.is_recovered(node))
    return EarlyOutcome();
  if (auto leased = run_.take_leases(); !leased)
    return EarlyOutcome(Outcome::paused(run_.missing_lease_reason(), leased.error().what));
  const auto cause = node + " runs its previous release again; restarting its upgrade";
  const auto next = run_.state().remaining_steps().front()->id;
  TRY(run_.recorder.record({.step = next, .text = cause, .data = StepWaiting{}}));
  auto steps = rollback_steps(run_.state(), node);
  std::erase_if(steps, [](const Step& step) { return step.type().starts_member(); });
  if (TRY(recovery_.recover(node, steps, cause)).succeeded()) return EarlyOutcome();
  return EarlyOutcome(Outcome::paused(Reason::recovery_failed, cause));
}

// Restarts nodes that this run had started and that stopped while no natsctl process was running.
Result<EarlyOutcome> Resumption::restart_stopped_nodes() {
  const auto now = run_.context.poller.poll_now();
  for (const auto& step : std::vector<Step>(run_.state().steps.list)) {
    if (!step.type().starts_member() || !run_.state().done.contains(step.id)) continue;
    const auto* sample = now.find(step.node);
    if (sample != nullptr && sample->varz) continue;
    const auto applied = run_.steps.probe(step, run_.repeat_stop_token());
    if (!applied || *applied != actions::ActionStatus::no) continue;
    if (auto early = TRY(incidents_.repeat(step))) return early;
  }
  return EarlyOutcome();
}

}  // namespace run
