// SPDX-License-Identifier: Apache-2.0
#include "run/rollback_checks.h"

#include "checks/rollback_blocker.h"
#include "cluster/store_recovery.h"
#include "platform/platform.h"
#include "release/kept_binary.h"
#include "rules/descriptions.h"
#include "run/change_of_run.h"
#include "run/later_versions.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

namespace run {

namespace {

constexpr int kLastLogLines = 200;  // more than a server logs at startup

const findings::Kind kRollbackImpossible(
    {.id = "rollback-impossible",
     .severity = findings::Severity::error,
     .why = "A rollback would leave this server stopped, or damage its data.",
     .explanation = "A rollback restores the binary or image that natsctl kept before upgrading "
                    "the node. That release must still be available, and it must be able to read "
                    "the JetStream store written by the new version. If any node cannot be rolled "
                    "back, natsctl rolls back none of them."});

// Returns a copy of `plan` that targets `version`, which is already staged on the nodes.
plan::Plan with_staged_release(plan::Plan plan, const std::string& version) {
  plan.release = {.version = version, .binary = {}, .sha256 = {}};
  for (auto& node : plan.nodes)
    node.release.reset();
  return plan;
}

findings::Findings find_obstacles(const plan::Plan& plan,
                                  const RunState& state,
                                  const std::string& node,
                                  const checks::LiveCluster& live) {
  const auto version = state.version_before(node);
  if (const auto binary = live.executors.at(node)->binary_path(version); !binary) {
    return {kRollbackImpossible.at(
        node,
        fmt::format("The previous release {} is not available: {}.", version, binary.error().what),
        fmt::format("Install it with `natsctl rollback CLUSTER --to {}`.", version))};
  }
  if (auto changed =
          release::check_kept_binary(*live.executors.at(node), *plan.find(node), version);
      !changed.empty())
    return changed;
  // Ignore the rules here. The checks report them under their own IDs, for use with --accept.
  auto tolerant = plan;
  for (const auto& rule : rules::descriptions())
    tolerant.policy.accept.add(rule.id);
  const auto seen = observe_node(tolerant, state, node, live);
  if (!seen || seen->blocker.empty()) return {};
  return {kRollbackImpossible.at(node, seen->blocker + ".", "Stay on the new version.")};
}

// Returns the risks for the servers that others have changed since the run.
findings::Findings check_changes_since(const plan::Plan& plan,
                                       const RunState& state,
                                       const cluster::Snapshot& now,
                                       platform::Executors& executors) {
  // Another run cannot change a version without taking over an unfinished one.
  const auto history =
      state.phase == Phase::finished ? read_history_or_empty(plan, executors) : ClusterHistory();
  const auto change = change_of(state);
  findings::Findings found;
  for (const auto& node : nodes_to_roll_back(state, now)) {
    const auto* sample = now.find(node);
    const VersionRollback rollback{
        *plan.find(node),
        sample && sample->varz ? sample->varz->version : "",
        state.version_before(node),
        is_ahead(state, node, now) && !platform::uses_pod_template(*plan.find(node))};
    if (rollback.is_untouched || (is_changed(state.phase_of(node)) && !rollback.goal.empty()))
      findings::append(found, check_later_versions(history, change, rollback));
  }
  return found;
}

}  // namespace

findings::Findings check_rollback(const plan::Plan& plan,
                                  const RunState& state,
                                  const checks::LiveCluster& live) {
  findings::Findings found;
  std::map<std::string, std::vector<std::string>> changed_by_release;
  const auto now = live.poller.fetch();
  for (const auto& node : nodes_to_roll_back(state, now)) {
    const auto version = state.version_before(node);
    if (version.empty()) continue;
    findings::append(found, find_obstacles(plan, state, node, live));
    // Skip the checks for a partly changed node, which must be recovered regardless.
    if (is_changed(state.phase_of(node)) || is_ahead(state, node, now))
      changed_by_release[version].push_back(node);
  }
  if (!found.empty()) return found;

  found = check_changes_since(plan, state, now, live.executors);
  for (const auto& [version, nodes] : changed_by_release) {
    findings::append(found,
                     checks::check_nodes(checks::CheckPhase::before_rollback,
                                         with_staged_release(plan, version),
                                         state.steps,
                                         nodes,
                                         state.before,
                                         live));
  }
  return found;
}

findings::Findings check_node_rollback(const plan::Plan& plan,
                                       const RunState& state,
                                       const std::string& node,
                                       const checks::LiveCluster& live) {
  const auto version = state.version_before(node);
  if (version.empty()) return {};
  return checks::check_nodes(checks::CheckPhase::before_node,
                             with_staged_release(plan, version),
                             state.steps,
                             {node},
                             state.before,
                             live);
}

base::Result<Observation> observe_node(const plan::Plan& plan,
                                       const RunState& state,
                                       const std::string& node,
                                       const checks::LiveCluster& live) {
  using enum actions::ServerState;
  auto& executor = *live.executors.at(node);
  const auto facts = TRY(executor.facts());
  const auto now = live.poller.fetch();
  const auto before = state.before.contains(node) ? state.before.at(node) : cluster::NodeBaseline();
  const auto* sample = now.find(node);
  Observation seen{
      .server = actions::server_state(plan.release.version, before, facts, sample),
      .has_started = sample != nullptr && sample->varz && !cluster::is_recovering_store(*sample)};

  const bool was_activated = std::ranges::any_of(state.steps.list, [&](const auto& step) {
    return step.node == node && step.type().effect == playbook::Effect::selects_release &&
           state.ever_touched.contains(step.id);
  });
  const bool may_have_run = seen.server == target ||
                            (was_activated && seen.server != original && seen.server != previous);
  if (!may_have_run || before.version.empty() || keeps_release(state.steps)) return seen;
  seen.blocker = checks::rollback_blocker(plan, now, node, before);
  if (!seen.blocker.empty() && !facts.running &&
      checks::exited_before_opening_store(executor.last_output(kLastLogLines), before.server_pid))
    seen.blocker.clear();
  return seen;
}

}  // namespace run
