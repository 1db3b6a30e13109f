// SPDX-License-Identifier: Apache-2.0
#include "run/incident_handler.h"

#include "actions/clients/reconnects.h"
#include "actions/common/server.h"
#include "cluster/diagnosis.h"
#include "cluster/snapshot_summary.h"
#include "playbook/operation_type.h"
#include "playbook/playbook.h"
#include "run/control_request.h"
#include "run/deadline.h"
#include "run/drift.h"
#include "run/next_steps.h"
#include "run/recovery.h"
#include "run/rollback_checks.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace run {

using base::ErrorCode;
using base::Result;
using playbook::Step;

Result<EarlyOutcome> IncidentHandler::handle_failure(const Step& step,
                                                     const Failure& failure,
                                                     Attempt attempt,
                                                     base::nanoseconds took) {
  if (run_.leases.conflict()) return failure.error;
  if (failure.is_canceled()) return EarlyOutcome(TRY(interrupt()));
  if (attempt == Attempt::first && repeated_steps_.contains(step.id)) attempt = Attempt::last;
  const auto decision = TRY(decide_response(run_, step, failure, attempt));
  if (decision.response == Response::wait) return wait_for_cluster(step, took);
  // The step stays incomplete, as after Ctrl-C.
  if (decision.incident.is_connection_lost) {
    return EarlyOutcome(Outcome::paused(
        Reason::connection_lost,
        fmt::format(
            "the tunnel was lost during step {}: {}", step.id, find_lost_tunnel(run_, step))));
  }

  TRY(run_.record_failure(step, decision.failure, decision.incident));
  if (decision.response == Response::proceed) return EarlyOutcome();
  if (auto early = TRY(undo_step(step, decision))) return early;
  if (decision.incident.is_aborting &&
      reason_to_pause(run_, decision.failure) != Reason::no_progress)
    return EarlyOutcome();
  return EarlyOutcome(TRY(stop_after(step, decision)));
}

Result<EarlyOutcome> IncidentHandler::settle(const std::string& node,
                                             Intent intent,
                                             const std::string& cause) {
  return settle_node(run_, node, intent, cause, [this](const Step& step, const Failure& failure) {
    return handle_failure(step, failure, Attempt::last);
  });
}

// If the step's own server has exited before its change was complete, or natsctl may have left it
// down (I7), its turn begins again.
Result<EarlyOutcome> IncidentHandler::wait_for_cluster(const Step& step, base::nanoseconds took) {
  repeated_steps_.insert(step.id);
  const auto& exits = run_.state().exits;
  const auto first_new = exits.begin() + static_cast<std::ptrdiff_t>(run_.handled_exits);
  const bool has_own_server_exited =
      std::any_of(first_new, exits.end(), [&](const auto& one) { return one.first == step.node; });
  if (has_own_server_exited || run_.state().phase_of(step.node) == NodePhase::restarting) {
    if (auto early = TRY(settle(step.node, Intent::pause, step.id + " was interrupted")))
      return early;
  }

  // Progress extends the wait, so even a step that has timed out gets a moment to see any.
  const auto& plan = run_.context.plan;
  const auto timeout = plan.policy.gates.timeout;
  auto limit = std::max(timeout - took, std::min(timeout, gates::kGracePeriod));
  // An operator who restarts the server has to sit out its lame duck mode first.
  if (step.is_of_member() && cluster::diagnose(run_.context.poller.cached(), step.node).health ==
                                 cluster::Health::not_ready)
    limit += actions::drain_limit(plan, *plan.find(step.node));
  const bool is_at_safe_point = run_.state().node_in_progress().empty();
  const auto recovered = run_.steps.wait_for_recovery(
      step, limit, is_at_safe_point ? run_.options.graceful : run_.options.immediate);
  run_.handled_exits = exits.size();
  return recovered ? EarlyOutcome() : handle_failure(step, recovered.failure());
}

// Undoes what the response calls for. Returns an outcome only if that fails.
Result<EarlyOutcome> IncidentHandler::undo_step(const Step& step, const Decision& decision) {
  const auto cause = fmt::format("{} failed: {}", step.id, decision.failure.error.what);
  if (decision.response == Response::pause) return EarlyOutcome();
  if (decision.response == Response::abort) {
    TRY(undo_effects());
  } else if (decision.response == Response::revert &&
             needs_restart_to_undo(step, decision.failure)) {
    return revert_by_restart(run_, step.node, cause);
  } else if (step.is_of_member()) {
    return settle(step.node, intent_of(decision.response), cause);
  } else if (step.reloads_config()) {
    return recover_together(run_, step, cause);
  } else if (run_.state().undo == std::vector{step.provision()} && step.provides() &&
             !step.node.empty()) {
    TRY(undo_effects());  // remove the new server, which failed to join
  }
  return EarlyOutcome();
}

// Pauses, ends or rolls back the run, once the failed step has been dealt with.
Result<Outcome> IncidentHandler::stop_after(const Step& step, const Decision& decision) {
  const auto& state = run_.state();
  const auto& [failure, incident, response] = decision;
  const auto& cause = failure.error.what;
  if (response == Response::abort) {
    if (is_target_rejected(state, failure))
      return Outcome::finished(Reason::not_ready, cause).after(failure);
    const bool is_refusal =
        step.type().ends_run_on_failure() && failure.error.code == ErrorCode::refused;
    return Outcome::finished(is_refusal ? Reason::findings : Reason::step_failed, cause)
        .after(failure);
  }
  // A config that had to be reverted cannot be resumed.
  if (response == Response::revert && playbook::operation_of(state.steps).ends_on_failure &&
      (step.applies_change() || needs_restart_to_undo(step, failure)) &&
      state.node_in_progress().empty()) {
    TRY(undo_effects());
    return Outcome::finished(Reason::step_failed, cause).after(failure);
  }

  if (!changed_the_cluster(state) && !state.has_recovered_node && state.crashed.empty()) {
    // If another run holds the lease, it may have stopped the server. Report the lock instead of
    // advising the operator to start the server.
    if (const auto status = run_.leases.read(); status && !status->obstacle.empty())
      return Outcome::finished(Reason::locked, status->obstacle);
    return Outcome::finished(Reason::not_ready, cause).after(failure);
  }

  if (response == Response::roll_back) {
    if (auto early = TRY(roll_back_nodes(cause))) return *std::move(early);
    // Updates the counts for the summary, which may date from when a server was down.
    actions::find_missing_clients(run_.context.poller, run_.recorder.directory());
    return Outcome::finished(Reason::failed_and_rolled_back, cause).after(failure);
  }

  if (const auto change = find_external_change(run_); !change.empty()) {
    return Outcome::paused(Reason::drift, !cause.contains(change) ? cause + "\n" + change : cause);
  }
  auto outcome = Outcome::paused(reason_to_pause(run_, failure), cause).after(failure);
  if (incident.is_needed_for_quorum) outcome.kept_for_quorum = step.node;
  return outcome;
}

// Ignores I/O errors, so that the operator can end the run even if the lease cannot be written on a
// host.
EarlyOutcome IncidentHandler::take_lease() {
  const auto held = run_.hold_lease();
  if (held || held.error().code == ErrorCode::io) return {};
  return reject(Reason::connection_lost, held.error().what);
}

Result<EarlyOutcome> IncidentHandler::resume() {
  const auto& state = run_.state();
  const auto cause = state.message;
  const auto unanswered = state.unanswered;
  TRY(run_.recorder.record({.data = RunResumed{run_.options.user, run_.options.controls}}));
  if (auto early = take_lease()) return early;
  if (unanswered) TRY(run_.record_approval(*unanswered, run_.options.user));
  TRY(run_.record_acceptances());

  const auto now = run_.context.poller.fetch();
  TRY(run_.exits.update(now));
  if (state.request != ControlRequest::abort) {
    if (auto early = stop_on_drift(now)) return early;
  }
  if (state.request) return EarlyOutcome(TRY(execute_request(*state.request)));

  // A failure is still unhandled only if natsctl was killed while handling it.
  if (!state.failed) return settle_nodes(Intent::resume, "the run was resumed");
  if (auto early = TRY(settle_nodes(Intent::abort, cause)); early || !state.failed) return early;
  Failure failure({ErrorCode::io, cause}, state.failure.evidence, state.failure.server);
  failure.error.risks = state.failure.risks;
  failure.progress = state.failure.progress;
  const auto* step = state.find(*state.failed);
  return handle_failure(
      step != nullptr ? Step(*step) : Step{.id = *state.failed, .action = {}, .node = {}},
      failure,
      Attempt::stored);
}

// Settles the node in progress, and any changed node that has stopped responding since natsctl last
// ran.
Result<EarlyOutcome> IncidentHandler::settle_nodes(Intent intent, const std::string& cause) {
  const auto now = run_.context.poller.fetch();
  for (const auto& node : playbook::members_of(run_.state().steps)) {
    const auto phase = run_.state().phase_of(node);
    const auto* sample = now.find(node);
    if (phase == NodePhase::pending || (is_changed(phase) && sample != nullptr && sample->varz))
      continue;
    if (auto early = TRY(settle(node, intent, cause))) return early;
  }
  return EarlyOutcome();
}

Result<Outcome> IncidentHandler::interrupt() {
  const auto& options = run_.options;
  const bool is_late = is_past_deadline(run_);
  const auto node = run_.state().node_in_progress();
  const auto request = options.pending_request ? options.pending_request() : std::nullopt;
  if (request && node.empty() && !is_late && !options.signal.stop_requested()) {
    if (request->request != ControlRequest::pause) return handle_request(*request);
    TRY(record(*request));
    return Outcome::paused(Reason::paused, "paused on request");
  }
  const bool is_signal = options.signal.stop_requested() || options.immediate.stop_requested();
  const auto lack_of_time = is_late || is_signal ? "" : describe_lack_of_time(run_);
  if (!lack_of_time.empty()) return Outcome::paused(Reason::deadline_exceeded, lack_of_time);
  const auto where =
      node.empty() ? std::string("at a safe point") : fmt::format("while upgrading {}", node);
  return Outcome::paused(
      is_late ? Reason::deadline_exceeded : Reason::interrupted,
      fmt::format("{} {}", is_late ? "deadline exceeded, stopped" : "interrupted", where));
}

Result<Outcome> IncidentHandler::handle_request(const RequestReceived& received) {
  const auto request = received.request;
  const auto& context = run_.context;
  if (auto early = take_lease()) return *std::move(early);

  // An abort leaves pending nodes untouched, so it is allowed even after drift.
  if (request == ControlRequest::rollback) {
    auto requested = run_.state();
    requested.request = request;
    if (const auto drift = find_drift(context.plan, requested, context.poller.fetch()))
      return reject(Reason::drift, *drift);
    const auto found =
        check_rollback(context.plan, run_.state(), {context.executors, context.poller});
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
  const bool is_from_elsewhere = run_.state().request_is_from_elsewhere;
  if (request == ControlRequest::abort) {
    const std::string cause = "the run was aborted";
    if (auto early = TRY(settle_nodes(Intent::abort, cause))) return *std::move(early);
    TRY(undo_effects());
    return Outcome::finished(is_from_elsewhere ? Reason::aborted_elsewhere : Reason::aborted,
                             cause);
  }

  if (auto early = TRY(roll_back_nodes("rollback requested"))) return *std::move(early);
  if (const auto* found = run_.state().find_action("wait-for-reconnects")) {
    const Step wait{.id = "recover/cluster/" + found->action, .action = found->action, .node = {}};
    // Clients that do not reconnect are reported in the outcome.
    static_cast<void>(run_.execute(wait, run_.options.immediate));
  }
  return run_.finish_unless_clients_missing(
      is_from_elsewhere ? Reason::rolled_back_elsewhere : Reason::rolled_back,
      "this run's changes were reverted");
}

// Leftovers are harmless, so the run ends even if an undo step fails. The summary lists them.
Result<void> IncidentHandler::undo_effects() {
  for (const auto& step : undo_steps(run_.state())) {
    if (!step.is_provision()) TRY(run_.try_to_execute(step));
  }
  return run_.provisions.converge({.kind = Occasion::Kind::end});
}

// Rolls back all changed nodes. As during the upgrade, a serving node has its provisions, and is
// stopped only while the others are healthy. A requested rollback can pause between
// two nodes; one started by policy.on_failure cannot.
Result<EarlyOutcome> IncidentHandler::roll_back_nodes(const std::string& cause) {
  const auto& state = run_.state();
  auto nodes = nodes_to_roll_back(state, run_.context.poller.fetch());
  while (!nodes.empty()) {
    sort_for_rollback(nodes, run_.context.plan, state, run_.context.poller.fetch());
    const auto node = nodes.front();
    std::erase(nodes, node);
    if (state.request) {
      if (auto early = TRY(pause_if_requested())) return early;
    }
    if (auto early = TRY(settle(node, Intent::roll_back, cause))) return early;
  }

  // Rebalancing is best effort, and may need a provision.
  if (const auto* found = state.find_action("rebalance-clients");
      found != nullptr && state.has_recovered_node) {
    TRY(run_.try_to_execute(as_undo(*found)));
  }

  TRY(undo_effects());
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

EarlyOutcome IncidentHandler::stop_on_drift(const cluster::Snapshot& now) const {
  if (auto change = find_external_change(run_); !change.empty())
    return Outcome::paused(Reason::drift, std::move(change));
  if (run_.state().before.empty()) return {};
  const auto drift = find_drift(run_.context.plan, run_.state(), now);
  return drift ? Outcome::paused(Reason::drift, *drift) : EarlyOutcome();
}

}  // namespace run
