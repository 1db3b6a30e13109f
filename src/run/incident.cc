// SPDX-License-Identifier: Apache-2.0
#include "run/incident.h"

#include "actions/clients/reconnects.h"
#include "base/log.h"
#include "base/redact.h"
#include "cluster/cluster_diagnosis.h"
#include "cluster/diagnosis.h"
#include "gates/unhealthy_assets.h"
#include "net/dialer.h"
#include "platform/platform.h"
#include "playbook/maintenance.h"
#include "playbook/playbook.h"
#include "playbook/reload.h"
#include "rules/rule.h"
#include "run/next_steps.h"
#include "run/recovery.h"
#include "run/recovery_options.h"

#include <algorithm>

namespace run {

namespace {

using playbook::Step;
using Faults = std::vector<cluster::Diagnosis>;

// A rollback restores only the version, so it cannot fix a problem caused by a config edit.
bool can_undo_regression(const Execution& run, const Faults& faults) {
  const auto& state = run.state();
  // Known defects of the old version do not block a rollback: the cluster had them before the run.
  const auto is_known_defect = [](const auto& risk) {
    return findings::id_of(risk) == rules::kDefectiveRelease;
  };
  if (keeps_release(state.steps) || state.predecessor ||
      actions::may_apply_config_edits(state.steps, state.findings) ||
      std::ranges::any_of(faults, &cluster::Diagnosis::is_unavailable))
    return false;
  const auto obstacles = run.find_rollback_obstacles(faults);
  return assess_rollback(state, obstacles) == Rollback::possible &&
         std::ranges::all_of(obstacles.risks, is_known_defect);
}

// Returns whether the only changed server can be rolled back. Returns false if another server ran
// the new version before the run, because the version is then not the cause of the failure.
bool can_roll_back_first_server(const Execution& run, const cluster::Snapshot& now) {
  const auto& state = run.state();
  const auto nodes = nodes_to_roll_back(state, now);
  if (nodes.size() != 1) return false;
  const auto is_upgraded_too = [&](const plan::Node& other) {
    return other.name != nodes.front() && state.version_before(other.name) == state.release;
  };
  if (std::ranges::any_of(run.context.plan.nodes, is_upgraded_too)) return false;
  const auto seen = run.context.observe(state, nodes.front());
  return seen && seen->has_started && seen->blocker.empty();
}

// Returns the server that was asked to start and has not passed its health gate, if any.
std::string find_starting_server(const RunState& state) {
  const auto node = state.node_in_progress();
  const auto phase = state.phase_of(node);
  return phase == NodePhase::restarting || is_returning(phase) ? node : "";
}

bool is_silent(const std::string& node, const cluster::Snapshot& now) {
  const auto* sample = now.find(node);
  return !node.empty() && (sample == nullptr || !sample->healthz);
}

// Returns whether a Pod is missing or not ready. Kubernetes replaces lost Pods automatically, so a
// timeout in the meantime does not mean that the change failed.
bool is_waiting_for_pod(const Execution& run) {
  const auto& plan = run.context.plan;
  if (!platform::uses_pod_template(plan)) return false;
  if (is_silent(run.provisions.added_server(), run.context.poller.cached())) return true;
  return std::ranges::any_of(plan.nodes, [&](const plan::Node& node) {
    const auto facts = run.context.executors.at(node.name)->facts();
    return facts && !facts->is_ready;
  });
}

StoreState find_store_state(const RunState& state, const cluster::Snapshot& now) {
  const auto is_recovering = [&](const auto& node) {
    return cluster::diagnose(now, node.first).health == cluster::Health::recovering;
  };
  if (std::ranges::any_of(now.nodes, is_recovering)) return StoreState::recovering;
  const auto node = find_starting_server(state);
  const bool has_store = state.before.contains(node) && state.before.at(node).has_jetstream;
  return has_store && is_silent(node, now) ? StoreState::unknown : StoreState::ready;
}

bool is_any_catching_up(const plan::Plan& plan, const cluster::Snapshot& now) {
  return std::ranges::any_of(now.nodes, [&](const auto& node) {
    const auto& health = node.second.healthz;
    return health && cluster::is_catching_up(gates::without_accepted(*health, plan.policy.accept));
  });
}

// A crashed server with the change is evidence rather than a faulty peer. A reload of several
// servers at once has no peers among them.
bool has_faulty_peer(const RunState& state, const Step& step, const Faults& faults) {
  auto own = playbook::nodes_of_step(step);
  if (!step.reloads_config()) own = {step.node};
  return std::ranges::any_of(faults, [&](const cluster::Diagnosis& fault) {
    return fault.is_unavailable() && !std::ranges::contains(own, fault.node) &&
           !state.crashed.contains(fault.node);
  });
}

// A revert would not restore a route, and its own gate would fail as well.
bool is_mesh_incomplete(const plan::Plan& plan, const cluster::Snapshot& now) {
  return std::ranges::any_of(cluster::diagnose_cluster(plan, now), [](const auto& problem) {
    return problem.health == cluster::Health::no_route ||
           problem.health == cluster::Health::connecting;
  });
}

StepState find_step_state(const RunState& state, const Step& step, const Failure& failure) {
  const auto& type = step.type();
  const bool has_changes = changed_the_cluster(state);
  if (type.ends_run_on_failure() || (type.needs_leases() && !type.changes() && !has_changes) ||
      is_target_rejected(state, failure))
    return StepState::all_or_nothing;

  const bool is_pending = failure.progress == Progress::pending;
  const bool reloads = step.reloads_config();
  // A failed best-effort step has no impact (I29), and a reload in progress may yet succeed (I34).
  const bool has_undone_itself = type.is_best_effort() && failure.needs_acceptance() &&
                                 failure.evidence != Evidence::crashed && has_changes;
  if (has_undone_itself || step.action == playbook::kMaintainHost || (reloads && is_pending))
    return StepState::not_revertible;
  // A server whose start is still pending may look stopped.
  return reloads || is_pending ? StepState::applied : StepState::revertible;
}

// Returns what the failure shows about the step's own server, or about the change as a whole (I38).
Evidence weigh_evidence(const RunState& state, const Step& step, const Failure& failure) {
  switch (failure.evidence) {
    case Evidence::exited:
    case Evidence::change_rejected:
      return step.applies_change() && (step.node.empty() || failure.server == step.node)
                 ? failure.evidence
                 : Evidence::none;
    case Evidence::target_rejected:  // says nothing about a member
      return Evidence::none;
    case Evidence::crashed:
      return state.crashed.contains(step.node) && !is_changed(state.phase_of(step.node))
                 ? Evidence::exited
                 : Evidence::crashed;
    default:
      return failure.evidence;
  }
}

// Returns whether a server was recovering, restarting or cut off, which may have failed the step.
bool is_disturbed(const Execution& run,
                  const Step& step,
                  const Decision& decision,
                  const cluster::Snapshot& now) {
  const auto& incident = decision.incident;
  const bool is_recovering =
      decision.failure.error.code == base::ErrorCode::timeout &&
      (incident.store == StoreState::recovering || is_any_catching_up(run.context.plan, now));
  const bool is_restarted_by_others = incident.phase && *incident.phase < NodePhase::restarting &&
                                      cluster::diagnose(now, step.node).is_transient();
  return is_recovering || is_restarted_by_others || incident.has_faulty_peer ||
         run.state().exits.size() > run.handled_exits;
}

// Returns whether a revert would stop a running server that a Raft group needs (I38).
bool is_needed_for_quorum(Execution& run,
                          const Step& step,
                          const cluster::Snapshot& now,
                          bool is_any_peer_faulty) {
  if (!step.is_of_member()) return false;
  const auto seen = run.context.observe(run.state(), step.node);
  if (!seen || seen->server == actions::ServerState::down ||
      seen->server == actions::ServerState::previous ||
      next_move(run.state().phase_of(step.node), *seen, Intent::recover) != Move::recover)
    return false;
  const auto own = cluster::diagnose(now, step.node);
  if (own.is_out_of_service()) return false;
  // The replicas of a silent server are unknown.
  if (own.is_unknown()) return is_any_peer_faulty;
  return !run.steps.wait_for_quorum_without_node(step, run.options.immediate);
}

}  // namespace

bool is_target_rejected(const RunState& state, const Failure& failure) {
  const auto is_untouched = [&](const std::string& node) {
    return state.phase_of(node) == NodePhase::pending;
  };
  return failure.evidence == Evidence::target_rejected && !state.predecessor &&
         std::ranges::all_of(playbook::members_of(state.steps), is_untouched);
}

base::Result<Decision> decide_response(Execution& run,
                                       const Step& step,
                                       Failure failure,
                                       Attempt attempt) {
  const auto& state = run.state();
  const auto now = run.context.poller.fetch();
  const auto faults = TRY(run.exits.diagnose(now));
  // After a crash, an error without evidence of its own is only a symptom.
  if (const auto no_crash = run.exits.check_no_crash();
      !no_crash && (weigh_evidence(state, step, failure) == Evidence::none ||
                    failure.evidence == Evidence::clients_missing)) {
    const auto progress = failure.progress;
    failure = no_crash.failure();
    failure.progress = progress;
  }

  Decision decision{.failure = failure, .incident = {}};
  auto& incident = decision.incident;
  incident.evidence = weigh_evidence(state, step, failure);
  incident.store = find_store_state(state, now);
  incident.is_aborting = state.request == ControlRequest::abort;
  incident.is_rollback_requested =
      run.context.plan.policy.on_failure == plan::OnFailure::rollback || incident.is_aborting;
  incident.can_roll_back = !keeps_release(state.steps) && changed_the_cluster(state) &&
                           find_external_change(run).empty();
  incident.step = find_step_state(state, step, failure);
  incident.progress = failure.progress;
  if (step.is_of_member()) incident.phase = state.phase_of(step.node);
  // The change of such a server is not complete, although its health gate has passed.
  if (needs_restart_to_undo(step, failure)) incident.phase = NodePhase::activated;
  incident.has_faulty_peer =
      has_faulty_peer(state, step, faults) ||
      (incident.evidence == Evidence::none && is_mesh_incomplete(run.context.plan, now));
  incident.is_evidence_stored = attempt == Attempt::stored;
  incident.is_starting = reason_to_pause(run, failure) == Reason::no_progress;
  incident.is_disturbed = is_disturbed(run, step, decision, now);
  incident.has_waited = failure.has_waited;
  incident.is_repeatable =
      attempt == Attempt::first && !step.type().is_opaque() && step.action != playbook::kPreflight;
  incident.is_connection_lost = !find_lost_tunnel(run, step).empty();

  if (incident.evidence == Evidence::regression)
    incident.is_rollback_safe = can_undo_regression(run, faults);
  if (incident.evidence == Evidence::cannot_rejoin)
    incident.is_rollback_safe = can_roll_back_first_server(run, now);
  if (intent_of(response_to(incident)) == Intent::recover)
    incident.is_needed_for_quorum = is_needed_for_quorum(run, step, now, incident.has_faulty_peer);

  const auto& what = failure.error.what;
  base::log::info("decision: {}: {}",
                  describe_decision(incident),
                  base::redacted_output(what.substr(0, what.find('\n'))));
  decision.response = response_to(incident);
  return decision;
}

std::string find_lost_tunnel(const Execution& run, const Step& step) {
  const auto tunnels = net::tunnel_status(run.context.plan.nodes);
  const bool counts =
      tunnels.is_used && changed_the_cluster(run.state()) && !step.type().maintains_host;
  return counts ? tunnels.failure : "";
}

std::string find_external_change(const Execution& run) {
  for (const auto& [node, executor] : run.context.executors) {
    if (auto change = executor->find_external_change(); !change.empty()) return change;
  }
  return {};
}

Reason reason_to_pause(const Execution& run, const Failure& failure) {
  if (failure.evidence == Evidence::clients_missing) return Reason::clients_missing;
  const bool is_slow =
      failure.evidence == Evidence::none &&
      (failure.error.code == base::ErrorCode::timeout || failure.progress == Progress::pending);
  const auto now = run.context.poller.cached();
  const bool is_starting = is_silent(find_starting_server(run.state()), now) ||
                           find_store_state(run.state(), now) == StoreState::recovering;
  return is_slow && (is_starting || is_waiting_for_pod(run)) ? Reason::no_progress
                                                             : Reason::step_failed;
}

}  // namespace run
