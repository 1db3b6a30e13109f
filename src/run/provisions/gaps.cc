// SPDX-License-Identifier: Apache-2.0
#include "run/provisions/gaps.h"

#include "actions/keep_online.h"
#include "cluster/cluster_diagnosis.h"
#include "cluster/scaling_facts.h"
#include "plan/temp_node.h"
#include "platform/fact_cache.h"
#include "playbook/playbook.h"
#include "run/execution.h"

#include <algorithm>

namespace run {

namespace {

using playbook::Step;

bool has_exited(RunnerContext& context, const std::string& node) {
  const auto now = context.poller.cached();
  if (const auto* sample = now.find(node); sample != nullptr && sample->varz) return false;
  const base::ProgressScope silent([](const std::string&) {});
  platform::invalidate_cached_facts();
  const auto facts = context.executors.at(node)->facts();
  return facts && !facts->running;
}

// The node could not join while a member is down, and must not delay that member's start.
bool can_temp_node_join(const RunnerContext& context, const RunState& state, const Step& next) {
  if (!next.is_undo()) return !next.changes_member() || !is_changed(state.phase_of(next.node));
  const auto now = context.poller.cached();
  return std::ranges::none_of(context.plan.nodes, [&](const plan::Node& node) {
    const auto* sample = now.find(node.name);
    return sample != nullptr && !sample->varz;
  });
}

std::optional<Step> find_missing_temp_node(RunnerContext& context,
                                           const RunState& state,
                                           Step add,
                                           const Step& next) {
  if (!(state.has_temp_node() ? has_exited(context, add.node)
                              : can_temp_node_join(context, state, next)))
    return std::nullopt;
  // A restart that may be in progress continues even if the node is not ready.
  if (state.phase_of(next.node) == NodePhase::restarting) add.gate.reset();
  return add;
}

// Returns whether the server is yet to stop, and an application has reset the replica count of one of
// its streams.
bool has_reset_groups(const RunnerContext& context,
                      const RunState& state,
                      const std::string& node) {
  if (state.scaled.empty()) return false;
  const auto now = context.poller.cached();
  const auto is_complete = [&](const plan::Node& member) {
    const auto* sample = now.find(member.name);
    return sample != nullptr && sample->varz &&
           (!sample->jetstream || !sample->jetstream->jsz.disabled);
  };
  if (!std::ranges::all_of(context.plan.nodes, is_complete)) return false;
  const auto before = state.before.find(node);
  const bool has_restarted = state.phase_of(node) >= NodePhase::restarting &&
                             before != state.before.end() &&
                             before->second.server_id != now.nodes.at(node).varz->server_id;
  return !has_restarted && !actions::find_reset_groups(state.scaled, now, node).empty();
}

std::optional<Step> find_missing_replicas(const RunnerContext& context,
                                          const RunState& state,
                                          const Step* declaration,
                                          const Step& next) {
  if (declaration != nullptr && !state.provided.contains(declaration->id)) return *declaration;
  if (!has_reset_groups(context, state, next.node)) return std::nullopt;
  const Step add{playbook::step_id(next.node, "add-replicas"), "add-replicas", next.node};
  return next.is_undo() ? as_undo(add) : add;
}

// While a server is missing, the cluster may depend on what the run has added.
bool is_whole(const RunnerContext& context) {
  const auto now = context.poller.fetch();
  return std::ranges::none_of(cluster::find_problems(context.plan, now), [&](const auto& problem) {
    return problem.is_about_links() || (problem.is_unavailable() && now.find(problem.node));
  });
}

bool can_remove(const RunnerContext& context,
                const RunState& state,
                const Step& removal,
                const Occasion& occasion) {
  const auto kind = occasion.kind;
  const bool is_of_node = removal.provision() == playbook::kRemoveTempNode;
  // That node outlives the run (commands/monitoring_proxy.h).
  if (is_of_node && plan::is_watched_through_temp_node(context.plan)) return false;
  // No stop is safe while a repair has left a stream with one replica.
  const bool is_urgent = !is_of_node && actions::has_shrunk(state.scaled);
  if (kind == Occasion::Kind::end)
    return is_of_node || is_urgent || state.scaled.empty() ||
           !cluster::may_scaling_hang(context.poller.cached());
  // An attempt that Ctrl-C has cut short has not failed.
  const bool is_interrupted =
      occasion.outcome != nullptr && occasion.outcome->reason == Reason::interrupted;
  if (state.attempted_removals.contains(removal.provision()) && !is_interrupted) return false;
  if (is_urgent) return true;
  if (kind != Occasion::Kind::step && !is_whole(context)) return false;
  // A resumed run could not add the replicas again.
  return is_of_node || state.scaled.empty() ||
         cluster::find_obstacle_of_mix(context.poller.cached()).empty();
}

}  // namespace

std::vector<Step> find_gaps(RunnerContext& context,
                            const RunState& state,
                            const Occasion& occasion) {
  const auto [temp_node, extra_replicas] = demand_of(state, occasion);
  std::vector<Step> gaps;
  const auto add = [&](std::optional<Step> gap) {
    if (gap) gaps.push_back(*std::move(gap));
  };
  if (temp_node.need == Need::wanted)
    add(find_missing_temp_node(context, state, *temp_node.declaration, *occasion.next));
  if (extra_replicas.need == Need::wanted)
    add(find_missing_replicas(context, state, extra_replicas.declaration, *occasion.next));

  for (const auto& removal : undo_steps(state)) {
    const auto& demand =
        removal.provision() == playbook::kRemoveTempNode ? temp_node : extra_replicas;
    if (removal.releases() && demand.need == Need::unwanted &&
        can_remove(context, state, removal, occasion))
      gaps.push_back(removal);
  }
  return gaps;
}

}  // namespace run
