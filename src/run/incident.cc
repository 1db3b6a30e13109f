// SPDX-License-Identifier: Apache-2.0
#include "run/incident.h"

#include "actions/common/reconnects.h"
#include "base/log.h"
#include "base/redact.h"
#include "canary/analysis.h"
#include "cluster/diagnosis.h"
#include "cluster/store_recovery.h"
#include "gates/unhealthy_assets.h"
#include "platform/platform.h"
#include "run/next_steps.h"

#include <algorithm>

namespace run {

namespace {

// A rollback restores only the version, so it cannot fix a problem caused by a config edit.
bool can_undo_regression(const Execution& run) {
  const auto& state = run.state();
  // Known defects of the old version do not block a rollback: the cluster had them before the run.
  const auto is_known_defect = [](const auto& finding) {
    return finding.id == "defective-release";
  };
  return !keeps_release(state.steps) && !state.predecessor &&
         !actions::may_apply_config_edits(state.steps, state.findings) &&
         run.unresponsive_members().empty() && !run.is_rollback_blocked() &&
         std::ranges::all_of(run.find_rollback_obstacles(), is_known_defect);
}

// Returns whether the only changed server can be rolled back. Returns false if another server ran
// the new version before the run, because the version is then not the cause of the failure.
bool can_roll_back_first_server(const Execution& run, const cluster::Snapshot& now) {
  const auto& state = run.state();
  const auto nodes = nodes_to_roll_back(state, now);
  if (nodes.size() != 1 || !run.unresponsive_members().empty()) return false;
  const auto is_upgraded_too = [&](const plan::Node& other) {
    return other.name != nodes.front() && state.version_before(other.name) == state.release;
  };
  if (std::ranges::any_of(run.context.plan.nodes, is_upgraded_too)) return false;
  const auto seen = run.context.observe(state, nodes.front());
  return seen && seen->blocker.empty();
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
  if (!platform::traits_of(plan.nodes.front().executor).starts_from_template) return false;
  if (plan.temp_node && run.state().has_temp_node() &&
      is_silent(plan.temp_node->node.name, run.context.poller.latest()))
    return true;
  return std::ranges::any_of(plan.nodes, [&](const plan::Node& node) {
    const auto facts = run.context.executors.at(node.name)->facts();
    return facts && !facts->is_ready;
  });
}

StoreState find_store_state(const RunState& state, const cluster::Snapshot& now) {
  if (std::ranges::any_of(
          now.nodes, [](const auto& node) { return cluster::is_recovering_store(node.second); }))
    return StoreState::recovering;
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

}  // namespace

Response decide_response(Execution& run, const base::Error& failure, MayWait may_wait) {
  const auto& plan = run.context.plan;
  const auto now = run.context.poller.fetch();
  Incident incident{.evidence = run.steps.evidence(),
                    .store = find_store_state(run.state(), now),
                    .is_rollback_requested = plan.policy.on_failure == plan::OnFailure::rollback ||
                                             run.state().request == ControlRequest::abort};

  const auto risk = failure.risks.empty() ? "" : findings::id_of(failure.risks.front());
  if (risk == canary::kInconclusive.id) {
    incident.evidence = Evidence::inconclusive;
  } else if (canary::is_regression(risk)) {
    incident.evidence = Evidence::regression;
    incident.is_rollback_safe = can_undo_regression(run);
  } else if (incident.evidence == Evidence::cannot_rejoin) {
    incident.is_rollback_safe = can_roll_back_first_server(run, now);
  } else if (may_wait == MayWait::yes && failure.code == base::ErrorCode::timeout &&
             (incident.store == StoreState::recovering || is_any_catching_up(plan, now))) {
    incident.evidence = Evidence::recovering;
  }

  base::log::info("decision: {}: {}",
                  describe_decision(incident),
                  base::redacted_output(failure.what.substr(0, failure.what.find('\n'))));
  return response_to(incident);
}

Reason reason_to_pause(const Execution& run, const base::Error& failure) {
  const bool is_slow =
      failure.code == base::ErrorCode::timeout || failure.code == base::ErrorCode::inconclusive;
  const auto now = run.context.poller.latest();
  const bool is_starting = is_silent(find_starting_server(run.state()), now) ||
                           find_store_state(run.state(), now) == StoreState::recovering;
  return is_slow && (is_starting || is_waiting_for_pod(run)) ? Reason::no_progress
                                                             : Reason::step_failed;
}

}  // namespace run
