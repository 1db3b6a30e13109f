// SPDX-License-Identifier: Apache-2.0
#include "playbook/turn.h"

#include <algorithm>

namespace playbook {

namespace {

bool verifies_rollback(const Step& step) {
  const auto effect = step.type().effect;
  return effect == Effect::moves_leaders || step.releases() ||
         (step.is_read_only() && step.gate &&
          std::ranges::contains(step.gate->conditions, "no-stream-data-lost"));
}

}  // namespace

Turn turn_of(const Steps& steps, const std::string& node) {
  Turn turn;
  bool has_restarted = false;
  for (const auto& step : steps.list) {
    if (step.node != node) continue;
    const auto effect = step.type().effect;
    if (effect == Effect::selects_release || step.restarts_member()) {
      turn.replacement.push_back(step);
      has_restarted = has_restarted || step.restarts_member();
    } else if (turn.replacement.empty()) {
      turn.preparation.push_back(step);
      if (!step.runs_command() && effect != Effect::stages_release)
        turn.before_rollback.push_back(as_undo(step));
    } else if (has_restarted && verifies_rollback(step)) {
      turn.after_rollback.push_back(as_undo(step));
    }
  }
  return turn;
}

void add_earlier_conditions(Gate& gate, const Steps& steps, const Step& stop) {
  for (const auto& earlier : steps.list) {
    if (earlier.node != stop.node) continue;
    if (earlier.action == stop.action) break;
    if (!earlier.gate || earlier.type().changes()) continue;
    gate.name = earlier.gate->name;
    gate.timeout = earlier.gate->timeout;
    for (const auto& condition : earlier.gate->conditions) {
      if (!std::ranges::contains(gate.conditions, condition)) gate.conditions.push_back(condition);
    }
  }
}

bool restarts(const Steps& steps, const std::string& node) {
  return std::ranges::any_of(
      steps.list, [&](const Step& step) { return step.node == node && step.restarts_member(); });
}

}  // namespace playbook
