// SPDX-License-Identifier: Apache-2.0
#include "playbook/scaling_window.h"

#include "rules/scaling.h"

#include <algorithm>
#include <utility>

namespace playbook {

namespace {

using Phases = std::vector<Phase>;

// Appends the phase's first step with that effect, as a step of the whole cluster.
void append_cluster_step(Phases& phases, const Phase& from, Effect effect) {
  const auto step = std::ranges::find(
      from.steps, effect, [](const StepTemplate& one) { return one.type().effect; });
  if (step != from.steps.end()) phases.push_back({{*step}, false});
}

bool restores_all(const Phase& phase) {
  return !phase.each_node && phase.steps.front().type().effect == Effect::restores_replicas;
}

}  // namespace

bool can_scale_per_server(const plan::Plan& plan, const plan::ClusterView& view) {
  std::set<std::string> versions = {plan.release.version};
  for (const auto& [name, node] : view.nodes) {
    if (node.jetstream) versions.insert(node.version);
  }
  return rules::find_scaling_obstacle({.running = versions, .is_amid_rollout = true}).empty();
}

Playbook scale_for_whole_run(Playbook playbook) {
  const auto phases = std::exchange(playbook.phases, {});
  for (auto phase = phases.begin(); phase != phases.end(); ++phase) {
    auto& kept = playbook.phases;
    if (!phase->each_node) {
      kept.push_back(*phase);
      continue;
    }
    append_cluster_step(kept, *phase, Effect::adds_replicas);
    kept.push_back(*phase);
    std::erase_if(kept.back().steps, [](const auto& one) { return one.type().changes_replicas(); });
    if (std::none_of(phase, phases.end(), restores_all))
      append_cluster_step(kept, *phase, Effect::restores_replicas);
  }
  return playbook;
}

bool scales_per_server(const Steps& steps) {
  return std::ranges::any_of(steps.list, [](const Step& step) {
    return step.is_of_member() && step.type().effect == Effect::adds_replicas;
  });
}

base::nanoseconds longest_scaling(const Preview& preview) {
  base::nanoseconds longest{};
  base::nanoseconds since_scaling{};
  for (const auto& step : preview.steps.list) {
    if (step.type().effect == Effect::adds_replicas) since_scaling = {};
    since_scaling += preview.forecast.durations.at(step.id);
    if (step.type().effect == Effect::restores_replicas && step.is_of_member())
      longest = std::max(longest, since_scaling);
  }
  return longest;
}

}  // namespace playbook
