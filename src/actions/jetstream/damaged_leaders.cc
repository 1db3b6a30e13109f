// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/damaged_leaders.h"

#include "actions/jetstream/replicas.h"
#include "cluster/restart_risks.h"
#include "findings/acceptances.h"

#include <algorithm>

namespace actions {

namespace {

cluster::LeaderMoves moves_to_good_replicas(const Context& context, const cluster::Snapshot& now) {
  const bool is_drain = context.step.type().effect == playbook::Effect::drains_server;
  const auto leaving = is_drain ? context.step.node : std::string();
  const auto groups = cluster::raft_groups(now);
  cluster::StreamAccess access(context.plan, context.poller);
  cluster::LeaderMoves moves;
  for (const auto& [key, group] : groups) {
    const auto damage = accepted_damage(context, now, groups, group);
    const auto* leader = group.leader();
    if (!damage || !damage->is_majority_full() || leader == nullptr ||
        (!damage->lacking.contains(leader->node) && leader->node != leaving))
      continue;
    for (const auto& node : damage->complete_nodes) {
      if (node != leaving && group.replica_on(node) && access.check(group)) moves[key] = node;
    }
  }
  return moves;
}

}  // namespace

std::optional<cluster::Damage> accepted_damage(const Context& context,
                                               const cluster::Snapshot& now,
                                               const cluster::RaftGroups& groups,
                                               const cluster::RaftGroupView& group) {
  const auto& stream = groups.at(group.stream_key());
  if (!context.plan.policy.accept.covers(cluster::kStreamDamaged.id, stream.path()))
    return std::nullopt;
  return cluster::compare_replicas(
             now, groups, stream, {&context.plan.policy.accept, &context.before})
      .damage;
}

base::Result<void> check_safe_to_elect(const Context& context,
                                       const cluster::RaftGroupView& group,
                                       const std::string& goal) {
  if (!context.plan.policy.accept.covers(cluster::kStreamDamaged.id,
                                         cluster::path_of(group.stream_key())))
    return {};
  const auto now = context.poller.cached();
  const auto groups = cluster::shared_raft_groups(now);
  const auto damage = groups->contains(group.stream_key())
                          ? accepted_damage(context, now, *groups, group)
                          : std::nullopt;
  if (!damage || (!goal.empty() && !damage->lacking.contains(goal) && damage->is_majority_full()))
    return {};
  return base::Error(base::ErrorCode::invalid,
                     goal.empty() ? "a damaged replica could win the election"
                                  : "the replica on " + goal + " may be damaged");
}

base::Result<void> avoid_damaged_leaders(Context& context) {
  if (!context.plan.policy.accept.mentions(cluster::kStreamDamaged.id)) return {};
  const auto now = context.poller.fetch();
  const bool are_all_up = std::ranges::all_of(context.plan.nodes, [&](const plan::Node& node) {
    const auto* sample = now.find(node.name);
    return sample != nullptr && sample->varz;
  });
  if (!are_all_up) return {};
  const auto moves = moves_to_good_replicas(context, now);
  return run_best_effort(context,
                         {.failure = "a damaged replica may become the leader",
                          .attempt = [&] { return transfer_leaders(context, moves); }});
}

}  // namespace actions
