// SPDX-License-Identifier: Apache-2.0
#include "run/provisions/demand.h"

#include "playbook/maintenance.h"
#include "playbook/playbook.h"
#include "run/execution.h"

#include <algorithm>
#include <array>
#include <ranges>

namespace run {

namespace {

using playbook::Step;

// Returns the steps that add or remove a provision, last first.
auto declarations_of(const RunState& state, const char* removal) {
  return state.steps.list | std::views::reverse |
         std::views::filter([removal](const Step& step) { return step.provision() == removal; });
}

// Returns the declaration that is in force for `next`, or nullptr. An undo step has no place in the
// list, and gets what the run has added for the whole cluster.
const Step* find_declaration(const RunState& state, const char* removal, const Step& next) {
  for (const auto& step : declarations_of(state, removal)) {
    if (step.is_of_member() && (step.node != next.node || next.is_undo())) continue;
    const bool was_added =
        state.ever_touched.contains(step.id) || std::ranges::contains(state.undo, removal);
    if (next.is_undo() ? step.provides() && was_added : state.done.contains(step.id)) return &step;
  }
  return nullptr;
}

ProvisionDemand temp_node_before(const RunState& state, const Step& next) {
  // A failed server is recovered at once, and a maintenance may take the node's host down.
  if (next.provision() == playbook::kRemoveTempNode || next.type().maintains_host ||
      state.phase_of(next.node) == NodePhase::recovering ||
      (next.releases() && state.scaled.empty()) ||
      (next.is_undo() && next.node.empty() && next.is_read_only()))
    return {};
  const auto* declaration = find_declaration(state, playbook::kRemoveTempNode, next);
  if (declaration == nullptr) return {};
  return {declaration->provides() ? Need::wanted : Need::unwanted, declaration};
}

ProvisionDemand extra_replicas_before(const RunState& state, const Step& next) {
  if (next.is_provision()) return {};
  if (!next.is_of_member()) {
    // The last removal succeeds even if it skips groups, for example while a server is down.
    auto all = declarations_of(state, playbook::kRestoreReplicas);
    const bool are_removed = !all.empty() && all.front().releases() && !next.is_undo() &&
                             state.done.contains(all.front().id);
    return {are_removed ? Need::unwanted : Need::indifferent};
  }
  const auto phase = state.phase_of(next.node);
  if (phase == NodePhase::recovering || (is_changed(phase) && !next.is_undo())) return {};
  const auto* declaration = find_declaration(state, playbook::kRestoreReplicas, next);
  return {Need::wanted, declaration != nullptr && declaration->provides() ? declaration : nullptr};
}

// Returns whether the run pauses with no server half changed, and no doubt about the changed ones.
// Otherwise, removing replicas could drop the good copy, or return work to the server that failed it.
bool pauses_at_rest(const RunState& state, const Outcome& outcome) {
  using enum Reason;
  constexpr std::array kInControl = {
      paused, deadline_exceeded, interrupted, step_failed, messages_lost, clients_missing};
  constexpr std::array kDoubts = {
      Evidence::cannot_rejoin, Evidence::crashed, Evidence::inconclusive, Evidence::regression};
  const auto& failure = outcome.failure;
  if (!outcome.is_recorded || !std::ranges::contains(kInControl, outcome.reason) ||
      !state.crashed.empty() || (failure && std::ranges::contains(kDoubts, failure->evidence)))
    return false;
  const auto node = state.node_in_progress();
  return node.empty() ||
         (is_changed(state.phase_of(node)) && failure && failure->evidence == Evidence::none &&
          !failure->has_waited && !failure->needs_acceptance());
}

}  // namespace

Demand demand_of(const RunState& state, const Occasion& occasion) {
  constexpr ProvisionDemand kUnwanted{Need::unwanted};
  switch (occasion.kind) {
    case Occasion::Kind::step:
      return {temp_node_before(state, *occasion.next),
              extra_replicas_before(state, *occasion.next)};
    case Occasion::Kind::wait:  // natsctl keeps observing the cluster through the temporary node
      return {.extra_replicas = kUnwanted};
    case Occasion::Kind::pause:
      // The controller pauses an eviction so that the next one takes over.
      if (state.playbook == playbook::kEviction || !pauses_at_rest(state, *occasion.outcome))
        return {};
      break;
    case Occasion::Kind::end:
      break;
  }
  return {kUnwanted, kUnwanted};
}

}  // namespace run
