// SPDX-License-Identifier: Apache-2.0
#include "run/rollback_checks.h"

#include "checks/rollback_blocker.h"
#include "run/rollback_steps.h"

#include <map>

#include <fmt/format.h>

namespace run {

namespace {

constexpr int kLastLogLines = 200;  // more than a server logs at startup

const findings::Kind kRollbackImpossible(
    {.id = "rollback-impossible",
     .severity = findings::Severity::error,
     .why = "A rollback would leave this server stopped, or damage its data.",
     .explanation = "A node returns to the binary or image that natsctl kept before its upgrade. "
                    "That release must still be there, and it must be able to read the JetStream "
                    "store that the new release has written. If one node cannot return, natsctl "
                    "rolls back none."});

// Returns the plan of a run to `version`, which is staged on the nodes.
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
  if (const auto binary = live.executors.at(node)->program(version); !binary) {
    return {kRollbackImpossible.at(
        node,
        fmt::format("Its release {} is not available: {}.", version, binary.error().what),
        "Write a plan for that release, and run it with --playbook downgrade.")};
  }
  const auto blocker = recovery_blocker(plan, state, node, live);
  if (blocker.empty()) return {};
  return {kRollbackImpossible.at(node, blocker + ".", "Stay on the new release.")};
}

}  // namespace

findings::Findings check_rollback(const plan::Plan& plan,
                                  const RunState& state,
                                  const checks::LiveCluster& live) {
  findings::Findings found;
  std::map<std::string, std::vector<std::string>> changed_by_release;
  for (const auto& node : nodes_to_roll_back(state)) {
    const auto version = state.version_before(node);
    if (!plan.is_member(node) || version.empty()) continue;
    findings::append(found, find_obstacles(plan, state, node, live));
    // A node that is only partly changed is recovered in any case.
    if (state.is_changed(node)) changed_by_release[version].push_back(node);
  }
  if (!found.empty()) return found;
  for (const auto& [version, nodes] : changed_by_release) {
    findings::append(found,
                     checks::check_nodes(checks::Occasion::before_rollback,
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
  return checks::check_nodes(checks::Occasion::before_node,
                             with_staged_release(plan, version),
                             state.steps,
                             {node},
                             state.before,
                             live);
}

std::string recovery_blocker(const plan::Plan& plan,
                             const RunState& state,
                             const std::string& node,
                             const checks::LiveCluster& live) {
  const auto before = state.before.find(node);
  if (!state.has_started(node, playbook::Effect::starts_server) || !plan.is_member(node) ||
      before == state.before.end())
    return {};
  const auto reason = checks::rollback_blocker(plan, live.poller.poll_now(), node, before->second);
  if (reason.empty()) return {};
  auto& executor = *live.executors.at(node);
  const auto facts = executor.facts();
  const bool has_exited = facts && !facts->running;
  const bool wrote_nothing =
      has_exited && checks::exited_before_opening_store(executor.last_output(kLastLogLines),
                                                        before->second.server_pid);
  return wrote_nothing ? std::string() : reason;
}

}  // namespace run
