// SPDX-License-Identifier: Apache-2.0
#include "run/incident_handler.h"

#include "cluster/snapshot_summary.h"
#include "net/dialer.h"
#include "playbook/playbook.h"
#include "run/control_request.h"
#include "run/drift.h"
#include "run/recreated_nodes.h"
#include "run/rollback_checks.h"
#include "run/rollback_steps.h"

#include <algorithm>

#include <fmt/format.h>

namespace run {

using base::Error;
using base::ErrorCode;
using base::Result;
using playbook::Step;

namespace {

Outcome not_rolled_back(const std::string& node, const std::string& cause, const StepOutcome& why) {
  return Outcome::paused(
             Reason::step_failed,
             fmt::format(
                 "{}\n{} was not rolled back and keeps running: {}", cause, node, why.error))
      .unless_accepted(why.risks);
}

}  // namespace

Result<Outcome> IncidentHandler::handle_failure(const Step& step, const StepOutcome& failure) {
  if (failure.canceled()) return interrupt();
  // What natsctl cannot see is no evidence of harm (I23). The step stays incomplete, as after Ctrl-C.
  if (const auto tunnels = net::tunnel_status(run_.context.plan.nodes);
      tunnels.is_used && !tunnels.failure.empty() && changed_the_cluster(run_.state())) {
    const auto cause = fmt::format("the tunnel broke during {}: {}", step.id, tunnels.failure);
    TRY(recovery_.restart_stopped_server(cause));
    return Outcome::paused(Reason::connection_lost, cause);
  }
  TRY(run_.recorder.record({.step = step.id,
                            .node = step.node,
                            .text = failure.error,
                            .data = StepFailed{failure.changed_nothing}}));
  const auto& state = run_.state();
  const auto& type = step.type();
  if (type.needs_leases() && !type.changes() && !changed_the_cluster(state))
    return Outcome::finished(Reason::step_failed, failure.error).unless_accepted(failure.risks);
  const bool must_recover = !type.removes_temp_node() && !step.node.empty() &&
                            state.has_started(step.node) && !state.is_changed(step.node);
  if (must_recover && !TRY(recovery_.recover(step.node, failure.error)).succeeded())
    return recovery_failed(step.node, fmt::format("{} failed: {}", step.id, failure.error));
  return pause_or_roll_back(failure);
}

Outcome IncidentHandler::recovery_failed(const std::string& node, const std::string& cause) const {
  const auto blocker = recovery_.blocker(node);
  return Outcome::paused(Reason::recovery_failed,
                         fmt::format("{}\n{} was not recovered{}. It needs manual intervention.",
                                     cause,
                                     node,
                                     blocker.empty() ? "" : ": " + blocker));
}

Result<Outcome> IncidentHandler::pause_or_roll_back(const StepOutcome& failure) {
  const auto& state = run_.state();
  const auto& cause = failure.error;
  if (!changed_the_cluster(state) && !state.has_recovered_node) {
    // The server may be down because another run is changing it; then the result must not suggest
    // to start it.
    const auto other = run_.leases.held() ? std::string()
                                          : run_.leases.other_owner(run_.options.lease_owner_state);
    if (!other.empty()) return Outcome::finished(Reason::locked, other);
    return Outcome::finished(Reason::not_ready, cause).unless_accepted(failure.risks);
  }
  if (const auto change = find_foreign_change()) {
    return Outcome::paused(
        Reason::drift, cause.find(*change) == std::string::npos ? cause + "\n" + *change : cause);
  }
  if (run_.context.plan.policy.on_failure != plan::OnFailure::rollback ||
      keeps_release(state.steps)) {
    return Outcome::paused(Reason::step_failed, cause).unless_accepted(failure.risks);
  }
  if (auto early = TRY(roll_back_nodes(cause))) return *std::move(early);
  return Outcome::finished(Reason::failed_and_rolled_back, cause).unless_accepted(failure.risks);
}

Outcome IncidentHandler::lease_outcome(const Error& error) const {
  const bool is_taken = error.code == ErrorCode::refused;
  if (!changed_the_cluster(run_.state()))
    return Outcome::finished(is_taken ? Reason::locked : Reason::not_ready, error.what);
  return Outcome::paused(is_taken ? run_.missing_lease_reason() : Reason::lease_lost, error.what);
}

Result<Outcome> IncidentHandler::interrupt() {
  const auto& options = run_.options;
  const bool is_late = options.deadline && run_.context.clock.now() >= *options.deadline;
  const auto node = run_.state().node_in_progress();
  const auto request = options.pending_request ? options.pending_request() : std::nullopt;
  if (request && node.empty() && !is_late && !options.signal.stop_requested()) {
    if (request->request != ControlRequest::pause) return handle_request(*request);
    TRY(record(*request));
    return Outcome::paused(Reason::paused, "paused on request");
  }
  const auto where =
      node.empty() ? std::string("at a safe point") : fmt::format("while upgrading {}", node);
  return Outcome::paused(
      is_late ? Reason::deadline_exceeded : Reason::interrupted,
      fmt::format("{} {}", is_late ? "deadline exceeded, stopped" : "interrupted", where));
}

Result<Outcome> IncidentHandler::handle_request(const RequestReceived& received) {
  const auto request = received.request;
  auto& poller = run_.context.poller;
  // Nodes that were recreated with the new release must be rolled back, too.
  for (const auto& node : find_recreated_nodes(run_, poller.poll_now()))
    TRY(skip_to_start(run_, node));
  // An abort changes no node whose turn has not come, so it is the way out of drift, too.
  auto requested = run_.state();
  requested.request = request;
  const auto drift = find_drift(run_.context.plan, requested, poller.poll_now());
  if (drift && request == ControlRequest::rollback) {
    TRY(recovery_.restart_stopped_server(*drift));
    return reject(Reason::drift, *drift);
  }
  if (auto leased = recovery_.take_leases(); !leased)
    return reject(run_.missing_lease_reason(), leased.error().what);
  if (request == ControlRequest::rollback) {
    const auto found = check_rollback(run_.context.plan, run_.state(), live_cluster());
    if (const auto checked = findings::refusal(found, run_.context.plan.policy.accept); !checked) {
      return reject(Reason::findings, "the rollback was refused:\n" + checked.error().what)
          .unless_accepted(checked.error().risks);
    }
  }
  TRY(record(received));
  TRY(run_.record_acceptances());
  return execute_request(request);
}

Result<void> IncidentHandler::record(const RequestReceived& received) {
  auto text = name_of(received.request) + " requested";
  if (!received.by.empty()) text += " by " + received.by;
  return run_.recorder.record({.text = std::move(text), .data = received});
}

// Rejects a request before any change. A finished run keeps its result.
Outcome IncidentHandler::reject(Reason reason, std::string cause) {
  return {.reason = reason,
          .text = std::move(cause),
          .is_recorded = run_.state().phase != Phase::finished};
}

Result<Outcome> IncidentHandler::execute_request(ControlRequest request) {
  if (auto leased = recovery_.take_leases(); !leased)
    return Outcome::paused(run_.missing_lease_reason(), leased.error().what);
  if (request == ControlRequest::abort) return abort();
  if (auto early = TRY(roll_back_nodes("rollback requested"))) return *std::move(early);
  const auto& steps = run_.state().steps.list;
  if (const auto found = std::ranges::find(steps, "wait-for-reconnects", &Step::action);
      found != steps.end()) {
    const Step wait{.id = "recover/cluster/" + found->action, .action = found->action, .node = {}};
    // A client that stays away shows in the outcome.
    if (run_.steps.execute(wait, run_.options.immediate).canceled()) return interrupt();
  }
  return run_.finish_unless_clients_missing(
      run_.state().request_is_from_elsewhere ? Reason::rolled_back_elsewhere : Reason::rolled_back,
      "the run was rolled back");
}

Result<Outcome> IncidentHandler::abort() {
  const std::string cause = "the run was aborted";
  const auto& state = run_.state();
  if (const auto node = state.recovering.value_or(state.node_in_progress());
      run_.context.plan.is_member(node)) {
    const auto kept = TRY(keep_on_new_release(node));
    if (kept.canceled()) return interrupt();
    if (!kept.succeeded() && !TRY(recovery_.recover(node, cause)).succeeded())
      return recovery_failed(node, cause);
  }
  if (auto early = TRY(clean_up(cause))) return *std::move(early);
  return Outcome::finished(
      state.request_is_from_elsewhere ? Reason::aborted_elsewhere : Reason::aborted, cause);
}

// Succeeds if the node's server runs the new release and has passed the gate of its start, which
// this completes if necessary. Fails if the run has not started that release, or is reverting it.
Result<StepOutcome> IncidentHandler::keep_on_new_release(const std::string& node) {
  const auto& state = run_.state();
  const StepOutcome not_kept{.end = StepOutcome::End::failed};
  if (state.recovering == node) return not_kept;
  const auto found = std::ranges::find_if(state.steps.list, [&](const Step& step) {
    return step.node == node && step.type().starts_member() && state.touched.contains(step.id);
  });
  if (found == state.steps.list.end()) return state.is_changed(node) ? StepOutcome() : not_kept;
  const auto& start = *found;
  const auto& stop = run_.options.immediate;
  // A host that cannot be reached is no reason to touch its server.
  const auto status = run_.steps.probe(start, stop);
  const bool is_down = status && *status == actions::ActionStatus::no;
  if (state.is_changed(node)) {
    if (!is_down) return StepOutcome();
  } else if (recovery_.is_recovered(node) || (is_down && recovery_.blocker(node).empty())) {
    return not_kept;
  }
  const auto outcome = run_.steps.execute(start, stop);
  if (!outcome.succeeded() && !outcome.canceled()) {
    TRY(run_.recorder.record(
        {.step = start.id, .node = node, .text = outcome.error, .data = StepFailed{}}));
  }
  return outcome;
}

// Restores the replica counts, and then removes the temporary node, which may give the access for
// that. Additional replicas do no harm, so the run ends even if they remain; its result names them.
Result<EarlyOutcome> IncidentHandler::clean_up(const std::string& cause) {
  const auto& state = run_.state();
  const auto* restore = state.find(playbook::Effect::restores_replicas);
  // While a member is down, its replicas cannot become current.
  const auto is_one_down = [&] {
    const auto now = run_.context.poller.poll_now();
    return std::ranges::any_of(run_.context.plan.nodes, [&](const auto& node) {
      const auto* sample = now.find(node.name);
      return sample != nullptr && sample->refused;
    });
  };
  if (restore != nullptr && !state.scaled.empty() && !is_one_down()) {
    if (auto early = TRY(restore_temp_node(true))) return early;
    const auto outcome = run_.steps.execute(*restore, run_.options.immediate);
    if (outcome.canceled()) return EarlyOutcome(TRY(interrupt()));
    if (!outcome.succeeded())
      TRY(run_.recorder.record({.step = restore->id, .text = outcome.error, .data = StepFailed{}}));
  }
  if (!state.temp_node_present) return EarlyOutcome();
  const auto node = nodes_to_roll_back(state).back();
  return TRY(recovery_.recover(node, cause)).succeeded() ? EarlyOutcome()
                                                         : recovery_failed(node, cause);
}

// Streams stay online during a rollback, too, if the run had already restored their replica counts.
Result<EarlyOutcome> IncidentHandler::add_replicas_again(const std::string& cause) {
  const auto& state = run_.state();
  const auto* add = state.find(playbook::Effect::adds_replicas);
  const auto* restore = state.find(playbook::Effect::restores_replicas);
  if (add == nullptr || restore == nullptr || !state.touched.contains(restore->id))
    return EarlyOutcome();
  const auto outcome = run_.steps.execute(*add, run_.options.immediate);
  if (outcome.succeeded()) return EarlyOutcome();
  if (outcome.canceled()) return EarlyOutcome(TRY(interrupt()));
  return EarlyOutcome(Outcome::paused(
      Reason::step_failed, fmt::format("{}; {} failed: {}", cause, add->id, outcome.error)));
}

checks::LiveCluster IncidentHandler::live_cluster() const {
  return {run_.context.executors, run_.context.poller};
}

// A node that is partly changed or down comes first, and the JetStream meta leader last (I9).
std::string IncidentHandler::next_to_roll_back(const std::vector<std::string>& nodes) const {
  auto view = cluster::observe(run_.context.plan, run_.context.poller.poll_now());
  const auto rank = [&](const std::string& node) {
    const auto& seen = view.nodes[node];
    return std::tuple(run_.state().is_changed(node) && run_.state().recovering != node,
                      seen.reachable,
                      seen.meta_leader);
  };
  return *std::min_element(nodes.begin(), nodes.end(), [&](const auto& one, const auto& other) {
    return rank(one) < rank(other);
  });
}

// Rolls back all changed nodes. As during the upgrade, the temporary node takes over clients, and a
// serving node is stopped only while the others are healthy. A requested rollback can pause between
// two nodes; one started by policy.on_failure cannot.
Result<EarlyOutcome> IncidentHandler::roll_back_nodes(const std::string& cause) {
  const auto& state = run_.state();
  auto nodes = nodes_to_roll_back(state);
  std::erase_if(nodes, [&](const auto& node) { return !run_.context.plan.is_member(node); });
  if (std::any_of(
          nodes.begin(), nodes.end(), [&](const auto& node) { return state.is_changed(node); })) {
    if (auto early = TRY(restore_temp_node(true))) return early;
    if (auto early = TRY(add_replicas_again(cause))) return early;
  }
  while (!nodes.empty()) {
    const auto node = next_to_roll_back(nodes);
    std::erase(nodes, node);
    if (state.request) {
      if (auto early = TRY(pause_if_requested())) return early;
    }
    const auto steps = rollback_steps(state, node);
    // A retry, after a kill or a failure, uses the baseline of the first attempt.
    const bool is_first_attempt = state.recovering != node && !recovery_.is_recovered(node);
    if (is_first_attempt && state.is_changed(node)) {
      if (auto early = TRY(prepare_rollback(steps.front(), cause))) return early;
    }
    const auto outcome = TRY(recovery_.recover(node, steps, cause));
    if (outcome.succeeded()) continue;
    if (outcome.canceled()) return EarlyOutcome(TRY(interrupt()));
    return EarlyOutcome(outcome.changed_nothing ? not_rolled_back(node, cause, outcome)
                                                : recovery_failed(node, cause));
  }
  return clean_up(cause);
}

// Waits until the other nodes are healthy (I1), and checks the node's next start (I5). Then records
// the baseline for the gates of the rollback: the current process must be replaced, and the version
// must be the previous one again.
Result<EarlyOutcome> IncidentHandler::prepare_rollback(const Step& first,
                                                       const std::string& cause) {
  const auto& plan = run_.context.plan;
  auto ready =
      run_.steps.wait_for_other_nodes(first, plan.policy.gates.stable_for, run_.options.immediate);
  if (ready) ready = run_.steps.wait_for_ready_peers(first, run_.options.immediate);
  if (ready) {
    ready = findings::refusal(check_node_rollback(plan, run_.state(), first.node, live_cluster()),
                              plan.policy.accept);
  }
  if (!ready && ready.error().code == ErrorCode::canceled) return EarlyOutcome(TRY(interrupt()));
  if (!ready)
    return EarlyOutcome(not_rolled_back(first.node, cause, StepOutcome::of(ready.error())));
  TRY(run_.record_baseline(
      run_.context.poller.poll_now(), {first.node}, run_.state().version_before(first.node)));
  TRY(run_.recorder.reserve());
  return EarlyOutcome();
}

Result<EarlyOutcome> IncidentHandler::pause_if_requested() {
  const auto& options = run_.options;
  if (options.signal.stop_requested() || options.immediate.stop_requested()) {
    return EarlyOutcome(
        Outcome::paused(Reason::interrupted, "rollback interrupted at a safe point"));
  }
  const auto request = options.pending_request ? options.pending_request() : std::nullopt;
  if (!request || request->request == ControlRequest::rollback) return EarlyOutcome();
  if (request->request == ControlRequest::abort) return EarlyOutcome(TRY(handle_request(*request)));
  TRY(record(*request));
  return EarlyOutcome(Outcome::paused(Reason::paused, "rollback paused on request"));
}

std::optional<std::string> IncidentHandler::find_foreign_change() const {
  for (const auto& [node, executor] : run_.context.executors) {
    if (auto change = executor->find_foreign_change(); !change.empty()) return change;
  }
  return std::nullopt;
}

Result<EarlyOutcome> IncidentHandler::stop_on_drift() {
  auto drift = find_foreign_change();
  if (!drift && !run_.state().before.empty()) {
    const auto now = run_.context.poller.poll_now();
    drift = find_drift(run_.context.plan, run_.state(), now, find_recreated_nodes(run_, now));
  }
  if (!drift) return EarlyOutcome();
  TRY(recovery_.restart_stopped_server(*drift));
  return EarlyOutcome(Outcome::paused(Reason::drift, *drift));
}

Result<EarlyOutcome> IncidentHandler::repeat(const Step& step) {
  if (auto leased = run_.take_leases(); !leased) return EarlyOutcome(lease_outcome(leased.error()));
  const auto outcome = run_.steps.execute(step, run_.repeat_stop_token());
  if (outcome.succeeded()) return EarlyOutcome();
  return EarlyOutcome(TRY(handle_failure(step, outcome)));
}

Result<EarlyOutcome> IncidentHandler::restore_temp_node(bool also_if_removed) {
  for (const auto& step : std::vector<Step>(run_.state().steps.list)) {
    if (!step.type().adds_temp_node()) continue;
    // An abort has undone the step, but a rollback after it needs the access to scale streams.
    const bool needs_access = also_if_removed && playbook::is_access_only(step) &&
                              run_.state().failed != step.id &&
                              run_.state().find(playbook::Effect::adds_replicas) != nullptr;
    if (!run_.state().done.contains(step.id) && !needs_access) continue;
    if (!run_.state().temp_node_present && !also_if_removed) continue;
    const auto applied = run_.steps.probe(step, run_.repeat_stop_token());
    if (!applied || *applied == actions::ActionStatus::yes) continue;
    if (auto early = TRY(repeat(step))) return early;
  }
  return EarlyOutcome();
}

}  // namespace run
