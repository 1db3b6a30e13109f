// SPDX-License-Identifier: Apache-2.0
#include "cluster/scaling_facts.h"

namespace cluster {

rules::Scaling scaling_in(const Snapshot& now) {
  rules::Scaling scaling;
  for (const auto& [node, sample] : now.nodes) {
    if (has_jetstream(sample)) scaling.running.insert(sample.varz->version);
  }
  return scaling;
}

rules::Scaling scaling_of(const RaftGroupView& group,
                          const plan::Plan& plan,
                          const Snapshot& now,
                          const Baseline& before) {
  auto scaling = scaling_in(now);
  scaling.later.insert(plan.release.version);
  for (const auto& [node, baseline] : before)
    scaling.later.insert(baseline.version);
  for (const auto& replica : group.replicas)
    scaling.stream.push_back(replica.stream);
  scaling.consumer = group.replicas.front().consumer;
  scaling.replicas = group.expected_replicas();
  return scaling;
}

std::string find_obstacle_of_mix(const Snapshot& now, const rules::Versions& later) {
  auto versions = scaling_in(now).running;
  versions.insert_range(later);
  if (versions.size() < 2) return {};
  return rules::find_scaling_obstacle({.running = versions, .is_amid_rollout = true});
}

// Seen with 2.14.11 and 2.15.4, under a meta leader on 2.15.
bool may_scaling_hang(const Snapshot& now) {
  return rules::Behavior("scales-by-desired-state").divides(scaling_in(now).running);
}

}  // namespace cluster
