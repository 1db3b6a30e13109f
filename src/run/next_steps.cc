// SPDX-License-Identifier: Apache-2.0
#include "run/next_steps.h"

#include "plan/pod_order.h"
#include "playbook/playbook.h"
#include "playbook/turn.h"

#include <algorithm>

namespace run {

using playbook::Step;

Move next_move(NodePhase phase, const Observation& seen, Intent intent) {
  using enum actions::ServerState;
  const auto server = seen.server;
  if (intent == Intent::pause) {
    const bool would_stop_server = server == target || server == restarting || server == other;
    return would_stop_server ? Move::none : next_move(phase, seen, Intent::recover);
  }

  if (intent == Intent::roll_back) {
    // A server that never came up has no clients to drain, and would fail the gates before a stop.
    const bool has_failed =
        phase == NodePhase::recovering || (phase == NodePhase::restarting && !seen.has_started);
    if (server == target && !has_failed) return Move::roll_back;
    if (phase == NodePhase::pending) return Move::none;
    return server == original ? Move::deactivate : Move::recover;
  }

  if (is_changed(phase))
    return server == down && intent != Intent::recover ? Move::complete : Move::none;
  if (intent == Intent::resume && server == target && phase < NodePhase::activated)
    return Move::skip_ahead;

  if (phase == NodePhase::pending) return Move::none;
  if (server == previous) return Move::recover;  // the recovery skips the restart
  if (intent == Intent::resume && !is_returning(phase)) return Move::none;
  if (server == original) return Move::deactivate;
  // Keep the new version if it may have become healthy, or if a rollback is blocked.
  const bool may_stay =
      server == target || !seen.blocker.empty() || (server == restarting && !is_returning(phase));
  return may_stay && intent != Intent::recover ? Move::complete : Move::recover;
}

std::vector<Step> steps_of(Move move, const RunState& state, const std::string& node) {
  auto turn = playbook::turn_of(state.steps, node);
  if (move == Move::complete) return turn.replacement;
  if (move == Move::skip_ahead) {
    std::erase_if(turn.preparation, [&](const Step& step) { return state.done.contains(step.id); });
    return turn.preparation;
  }

  auto steps = move == Move::roll_back ? turn.before_rollback : std::vector<Step>();
  if (move == Move::none || !state.steps.recovery.contains(node)) return steps;
  for (const auto& step : state.steps.recovery.at(node)) {
    if (move != Move::deactivate || !step.restarts_member()) steps.push_back(step);
  }
  return steps;
}

std::vector<Step> undo_steps(const RunState& state) {
  std::vector<Step> steps;
  auto open = state.undo;
  // Undo in reverse step order. A rollback may have left `state.undo` in a different order.
  for (const auto& step : state.steps.list) {
    const auto& undo = step.type().undo;
    const auto& action = undo.empty() ? step.action : undo;
    if (std::erase(open, action) == 0) continue;
    const auto node = step.is_of_member() ? std::string() : step.node;
    steps.insert(steps.begin(),
                 playbook::as_undo({.id = playbook::step_id(node, action),
                                    .action = action,
                                    .node = node,
                                    .args = step.args}));
  }
  return steps;
}

bool keeps_release(const playbook::Steps& steps) {
  return playbook::release_change_of(steps) == playbook::ReleaseChange::none;
}

bool is_ahead(const RunState& state, const std::string& node, const cluster::Snapshot& now) {
  const auto* sample = now.find(node);
  return state.phase_of(node) == NodePhase::pending && state.before.contains(node) &&
         state.version_before(node) != state.release && sample != nullptr && sample->varz &&
         sample->varz->version == state.release;
}

std::vector<std::string> nodes_to_roll_back(const RunState& state, const cluster::Snapshot& now) {
  auto nodes = playbook::members_of(state.steps);
  std::erase_if(nodes, [&](const auto& node) {
    return (state.phase_of(node) == NodePhase::pending && !is_ahead(state, node, now)) ||
           (state.before.contains(node) && state.version_before(node) == state.release);
  });
  std::ranges::reverse(nodes);
  return nodes;
}

void sort_for_rollback(std::vector<std::string>& nodes,
                       const plan::Plan& plan,
                       const RunState& state,
                       const cluster::Snapshot& now) {
  const auto rank_of = [&](const std::string& node) {
    const auto* sample = now.find(node);
    const bool is_up = sample != nullptr && sample->varz;
    return std::tuple(node != state.node_in_progress() || is_changed(state.phase_of(node)),
                      is_up,
                      is_up && cluster::led_meta_group(*sample) != nullptr);
  };
  std::ranges::stable_sort(nodes, {}, rank_of);
  const auto serving = std::ranges::lower_bound(nodes, std::tuple(true, true, false), {}, rank_of);
  plan::sort_pods({serving, nodes.end()}, plan, [&](const std::string& node) {
    const auto* sample = now.find(node);
    return sample && sample->varz && sample->varz->version != state.release;
  });
}

bool changed_the_cluster(const RunState& state) {
  const auto has_begun = [](const auto& node) { return node.second != NodePhase::pending; };
  return state.predecessor || !state.undo.empty() || std::ranges::any_of(state.nodes, has_begun) ||
         state.footprint().has_changed_all;
}

}  // namespace run
