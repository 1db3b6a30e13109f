// SPDX-License-Identifier: Apache-2.0
#include "run/incident.h"

#include "actions/clients/reconnects.h"
#include "base/contains.h"
#include "base/log.h"
#include "base/redact.h"
#include "canary/analysis.h"
#include "clients/auth_callout.h"
#include "clients/expected_clients.h"
#include "cluster/diagnosis.h"
#include "gates/unhealthy_assets.h"
#include "net/dialer.h"
#include "platform/platform.h"
#include "playbook/maintenance.h"
#include "playbook/reload.h"
#include "rules/rule.h"
#include "run/next_steps.h"

#include <algorithm>

namespace run {

namespace {

using playbook::Step;
using Faults = std::vector<cluster::Diagnosis>;

// A rollback restores only the version, so it cannot fix a problem caused by a config edit.
bool can_undo_regression(const Execution& run, const Faults& faults) {
  const auto& state = run.state();
  // Known defects of the old version do not block a rollback: the cluster had them before the run.
  const auto is_known_defect = [](const auto& finding) {
    return finding.id == rules::kDefectiveRelease;
  };
  return !keeps_release(state.steps) && !state.predecessor &&
         !actions::may_apply_config_edits(state.steps, state.findings) &&
         std::ranges::none_of(faults, &cluster::Diagnosis::is_unavailable) &&
         !run.is_rollback_blocked() &&
         std::ranges::all_of(run.find_rollback_obstacles(faults), is_known_defect);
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
  if (plan.temp_node && run.state().has_temp_node() &&
      is_silent(plan.temp_node->node.name, run.context.poller.cached()))
    return true;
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
  if (step.type().effect != playbook::Effect::reloads_config) own = {step.node};
  return std::ranges::any_of(faults, [&](const cluster::Diagnosis& fault) {
    return fault.is_unavailable() && !base::contains(own, fault.node) &&
           !state.crashed.contains(fault.node);
  });
}

StepState find_step_state(const Execution& run, const Step& step, const base::Error& failure) {
  const auto& state = run.state();
  const auto& type = step.type();
  const bool has_changes = changed_the_cluster(state);
  if (!find_lost_tunnel(run, step).empty()) return StepState::not_revertible;
  if (type.ends_run_on_failure() || (type.needs_leases() && !type.changes() && !has_changes))
    return StepState::all_or_nothing;

  const bool is_pending = failure.code == base::ErrorCode::inconclusive;
  const bool reloads = type.effect == playbook::Effect::reloads_config;
  // A failed best-effort step has no impact (I29), and a reload in progress may yet succeed (I34).
  const bool has_undone_itself =
      type.is_best_effort() && !failure.risks.empty() && !is_crash(failure) && has_changes;
  if (has_undone_itself || step.action == playbook::kMaintainHost || (reloads && is_pending))
    return StepState::not_revertible;
  // A server whose start is still pending may look stopped.
  return reloads || is_pending ? StepState::applied : StepState::revertible;
}

// A rollback would disconnect clients again, which does not help those that are missing.
bool can_roll_back(const Execution& run, const std::string& risk) {
  return !keeps_release(run.state().steps) && changed_the_cluster(run.state()) &&
         risk != clients::kMissingClients.id && risk != clients::kAuthCallout.id &&
         find_external_change(run).empty();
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
  if (own.health == cluster::Health::not_responding) return is_any_peer_faulty;
  return !run.steps.wait_for_quorum_without_node(step, run.options.immediate);
}

}  // namespace

base::Result<Response> decide_response(Execution& run,
                                       const Step& step,
                                       const base::Error& failure,
                                       MayWait may_wait) {
  const auto& plan = run.context.plan;
  const auto& state = run.state();
  const auto now = run.context.poller.fetch();
  const auto faults = TRY(run.exits.diagnose(now));
  const auto risk = failure.risks.empty() ? "" : findings::id_of(failure.risks.front());
  Incident incident{.evidence = run.steps.evidence(),
                    .store = find_store_state(state, now),
                    .is_rollback_requested = plan.policy.on_failure == plan::OnFailure::rollback ||
                                             state.request == ControlRequest::abort,
                    .can_roll_back = can_roll_back(run, risk),
                    .step = find_step_state(run, step, failure),
                    .has_faulty_peer = has_faulty_peer(state, step, faults)};

  const bool is_recovering =
      failure.code == base::ErrorCode::timeout &&
      (incident.store == StoreState::recovering || is_any_catching_up(plan, now));
  if (risk == canary::kInconclusive.id || risk == canary::kRequestsRejected.id) {
    incident.evidence = Evidence::inconclusive;
  } else if (canary::is_regression(risk)) {
    incident.evidence = Evidence::regression;
    incident.is_rollback_safe = can_undo_regression(run, faults);
  } else if (incident.evidence == Evidence::cannot_rejoin) {
    incident.is_rollback_safe = can_roll_back_first_server(run, now);
  } else if (incident.evidence == Evidence::none && !run.exits.check_no_crash()) {
    const bool is_own = state.crashed.contains(step.node) && !is_changed(state.phase_of(step.node));
    incident.evidence = is_own ? Evidence::exited : Evidence::crashed;
  } else if (incident.evidence == Evidence::none && may_wait == MayWait::yes &&
             (is_recovering || incident.has_faulty_peer ||
              state.exits.size() > run.handled_exits)) {
    incident.evidence = Evidence::disturbed;
  }
  if (intent_of(response_to(incident)) == Intent::recover)
    incident.is_needed_for_quorum = is_needed_for_quorum(run, step, now, incident.has_faulty_peer);

  base::log::info("decision: {}: {}",
                  describe_decision(incident),
                  base::redacted_output(failure.what.substr(0, failure.what.find('\n'))));
  if (incident.is_needed_for_quorum) run.kept_for_quorum = step.node;
  return response_to(incident);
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

Reason reason_to_pause(const Execution& run, const base::Error& failure) {
  const bool is_slow =
      failure.code == base::ErrorCode::timeout || failure.code == base::ErrorCode::inconclusive;
  const auto now = run.context.poller.cached();
  const bool is_starting = is_silent(find_starting_server(run.state()), now) ||
                           find_store_state(run.state(), now) == StoreState::recovering;
  return is_slow && (is_starting || is_waiting_for_pod(run)) ? Reason::no_progress
                                                             : Reason::step_failed;
}

}  // namespace run
