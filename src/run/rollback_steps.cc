// SPDX-License-Identifier: Apache-2.0
#include "run/rollback_steps.h"

#include "playbook/playbook.h"

#include <algorithm>

namespace run {

namespace {

using playbook::Effect;

std::string temp_node_of(const playbook::Steps& steps) {
  for (const auto& step : steps.list) {
    if (step.type().adds_temp_node()) return step.node;
  }
  return {};
}

}  // namespace

std::vector<playbook::Step> recovery_steps(const playbook::Steps& steps, const std::string& node) {
  const auto at = steps.recovery.find(node);
  if (at != steps.recovery.end() && !at->second.empty()) return at->second;
  for (const auto& step : steps.list) {
    if (!step.type().removes_temp_node() || step.node != node) continue;
    auto removal = step;
    removal.id = "recover/" + step.id;
    removal.gate.reset();
    return {removal};
  }
  return {};
}

std::vector<playbook::Step> rollback_steps(const RunState& state, const std::string& node) {
  auto recovery = recovery_steps(state.steps, node);
  const auto at = state.steps.recovery.find(node);
  if (at == state.steps.recovery.end() || at->second.empty() || !state.is_changed(node))
    return recovery;
  std::vector<playbook::Step> result;
  for (const auto& step : state.steps.list) {
    if (step.node != node || step.type().effect == Effect::runs_command) continue;
    const bool stops =
        std::any_of(recovery.begin(), recovery.end(), [&](const auto& recovery_step) {
          return recovery_step.action == step.action;
        });
    if (stops || step.type().effect == Effect::selects_release) break;
    result.push_back(step);
    result.back().id = "recover/" + step.id;
  }
  result.insert(result.end(), recovery.begin(), recovery.end());
  return result;
}

bool keeps_release(const playbook::Steps& steps) {
  return playbook::release_change_of(steps) == playbook::ReleaseChange::none;
}

std::vector<std::string> nodes_to_roll_back(const RunState& state) {
  std::vector<std::string> nodes;
  for (const auto& step : state.steps.list) {
    if (step.node.empty() || step.type().concerns_temp_node() || !state.touched.contains(step.id))
      continue;
    if (nodes.empty() || nodes.back() != step.node) nodes.push_back(step.node);
  }
  std::reverse(nodes.begin(), nodes.end());
  if (state.temp_node_present) nodes.push_back(temp_node_of(state.steps));
  return nodes;
}

bool was_stopped(const RunState& state, const std::string& node) {
  return std::any_of(
      state.steps.list.begin(), state.steps.list.end(), [&](const playbook::Step& step) {
        return step.node == node && step.type().stops_server() && state.touched.contains(step.id) &&
               state.done.contains(step.id);
      });
}

bool changed_the_cluster(const RunState& state) {
  if (state.temp_node_present) return true;
  return std::any_of(
      state.steps.list.begin(), state.steps.list.end(), [&](const playbook::Step& step) {
        return state.touched.contains(step.id) && step.type().effect != Effect::stages_release &&
               !step.type().concerns_temp_node();
      });
}

std::string pending_work(const RunState& state) {
  if (state.phase == Phase::finished) return {};
  if (const auto node = state.recovering.value_or(state.node_in_progress()); !node.empty())
    return "has not completed " + node;
  if (!state.scaled.empty()) return "has yet to restore the replica counts of streams";
  const auto* failed = state.failed ? state.find(*state.failed) : nullptr;
  return failed != nullptr && (failed->node.empty() || failed->type().removes_temp_node())
             ? "has failed at " + failed->id
             : "";
}

}  // namespace run
