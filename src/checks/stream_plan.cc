// SPDX-License-Identifier: Apache-2.0
#include "checks/stream_plan.h"

#include "cluster/io/leaders.h"
#include "cluster/replication.h"
#include "config/group_limits.h"
#include "config/temp_node_config.h"
#include "playbook/maintenance.h"
#include "playbook/operation_type.h"
#include "playbook/reload.h"

#include <algorithm>

namespace checks {

bool is_restarted(const Input& input, const std::string& node) {
  const auto* sample = input.now.find(node);
  const bool is_up_to_date = input.release_change != playbook::ReleaseChange::none &&
                             !playbook::maintains(input.steps, node) && sample && sample->varz &&
                             sample->varz->version == input.plan.release.version;
  const bool stops_members = std::ranges::any_of(input.steps.list, [](const playbook::Step& step) {
    return step.type().stops_server() && !step.type().concerns_temp_node();
  });
  const bool is_spared = playbook::operation_of(input.steps).applies_config_edits &&
                         std::ranges::none_of(input.steps.list, [&](const playbook::Step& step) {
                           return step.node == node && step.type().restarts_member();
                         });
  return stops_members && !is_up_to_date && !is_spared && input.plan.is_selected(node) &&
         std::ranges::count(input.nodes, node, &plan::Node::name) > 0;
}

bool is_standalone(const Input& input, const cluster::RaftGroupView& group) {
  const auto* sample = input.now.find(group.replicas.front().node);
  return sample != nullptr && sample->varz && !cluster::is_clustered(*sample);
}

bool has_temp_node_access(const Input& input) {
  return std::ranges::any_of(input.steps.list, [&](const playbook::Step& step) {
    return playbook::is_access_only(step) ||
           (step.type().adds_temp_node() &&
            config::can_share_temp_node(input.plan, input.configs, input.poller));
  });
}

PlannedAccess::PlannedAccess(const Input& input) : input_(input) {
  if (input.poller) access_.emplace(input.plan, *input.poller);
}

std::string PlannedAccess::obstacle(const cluster::RaftGroupView& group) {
  const bool has_temp_node = has_temp_node_access(input_) &&
                             cluster::is_domain_of_temp_node(input_.plan, input_.now, group.domain);
  if (!access_ || has_temp_node) return {};
  const auto permitted = access_->check(group);
  return permitted ? std::string() : permitted.error().what;
}

std::optional<std::string> PlannedReplicas::obstacle_of(const std::string& key,
                                                        const cluster::RaftGroupView& group) const {
  for (const auto& selected : {key, group.stream_key()}) {
    if (const auto at = obstacles.find(selected); at != obstacles.end()) return at->second;
  }
  return std::nullopt;
}

PlannedReplicas planned_replicas(const Input& input) {
  const bool adds = playbook::has_effect(input.steps, playbook::Effect::adds_replicas);
  PlannedAccess access(input);
  PlannedReplicas planned;
  const auto find_obstacle = [&](const cluster::RaftGroupView& group) {
    return adds ? access.obstacle(group) : "the playbook has no add-replicas step";
  };
  const auto candidates = cluster::replication_candidates(
      input.plan,
      input.now,
      input.before,
      {.short_outages = input.steps.short_outages,
       .find_obstacle = find_obstacle,
       .group_limits = config::read_group_limits(input.plan, input.now, input.configs)});
  for (const auto& [key, group, obstacle] : candidates)
    planned.obstacles[key] = obstacle;
  planned.total = cluster::total_of(candidates);
  return planned;
}

}  // namespace checks
