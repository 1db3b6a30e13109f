// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/scaling_turn.h"

#include <algorithm>

namespace actions {

namespace {

bool restores_replicas(const playbook::Step& step) {
  return step.type().effect == playbook::Effect::restores_replicas;
}

// A consumer that was scaled with its stream goes wherever the stream goes.
const ScaledGroup& owner_of(const ScaledGroups& scaled, const ScaledGroup& original) {
  const auto stream = scaled.find(original.group.stream_key());
  return stream == scaled.end() ? original : stream->second;
}

}  // namespace

std::vector<cluster::ReplicationCandidate> candidates_of_step(
    const Context& context, std::vector<cluster::ReplicationCandidate> candidates) {
  if (!context.step.is_of_member()) return candidates;
  GroupKeys on_server;
  for (const auto& candidate : candidates) {
    if (candidate.group.replica_on(context.step.node) != nullptr) on_server.insert(candidate.key);
  }
  std::erase_if(candidates, [&](const auto& one) {
    return !on_server.contains(one.key) && !on_server.contains(one.group.stream_key());
  });
  return candidates;
}

GroupKeys recorded_groups_of_step(const Context& context, const cluster::Snapshot& now) {
  if (!context.step.is_of_member()) return keys_of(context.scaled);
  const auto& node = context.step.node;
  const auto groups = cluster::shared_raft_groups(now);
  GroupKeys keys;
  for (const auto& [key, original] : context.scaled) {
    const auto& owner = owner_of(context.scaled, original);
    const auto current = groups->find(owner.group.key());
    if (current != groups->end() && current->second.replica_on(node) != nullptr &&
        (owner.leader == node || owner.replicas > 1))
      keys.insert(key);
  }
  return keys;
}

bool is_partial_restore(const Context& context) {
  if (!context.step.is_of_member()) return false;
  const auto end = context.steps->list.end();
  // The steps of a rollback are not in the list.
  const auto position =
      std::ranges::find(context.steps->list, context.step.id, &playbook::Step::id);
  return position == end || std::any_of(std::next(position), end, restores_replicas);
}

GroupKeys groups_to_restore(const Context& context) {
  if (!is_partial_restore(context)) return keys_of(context.scaled);
  GroupKeys keys;
  for (const auto& [key, original] : context.scaled) {
    const auto& owner = owner_of(context.scaled, original);
    if (owner.has_grown() && owner.replicas == 1 && owner.leader == context.step.node)
      keys.insert(key);
  }
  return keys;
}

}  // namespace actions
