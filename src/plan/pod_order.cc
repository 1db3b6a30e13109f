// SPDX-License-Identifier: Apache-2.0
#include "plan/pod_order.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace plan {

namespace {

// The names differ only in their ordinals, so a longer name has a higher one.
bool has_lower_ordinal(const Node& one, const Node& other) {
  const auto& name = one.executor.pod;
  const auto& other_name = other.executor.pod;
  return std::pair(name.size(), name) < std::pair(other_name.size(), other_name);
}

const Node& first_pod_of(const Plan& plan, const Node& pod) {
  const auto* first = &pod;
  for (const auto& node : plan.nodes) {
    if (share_stateful_set(node, pod) && has_lower_ordinal(node, *first)) first = &node;
  }
  return *first;
}

}  // namespace

bool share_stateful_set(const Node& one, const Node& other) {
  const auto identity = [](const ExecutorSpec& spec) {
    return std::tuple(
        spec.kubeconfig, spec.context, spec.name_space, spec.pod.substr(0, spec.pod.rfind('-')));
  };
  return !one.executor.pod.empty() && identity(one.executor) == identity(other.executor);
}

void sort_pods(std::span<std::string> members,
               const Plan& plan,
               const std::function<bool(const std::string& member)>& has_goal_version) {
  for (auto place = members.begin(); place != members.end(); ++place) {
    const auto* node = plan.find(*place);
    if (node == nullptr || node->executor.pod.empty()) continue;
    const bool goes_up = has_goal_version(first_pod_of(plan, *node).name);
    for (auto later = std::next(place); later != members.end(); ++later) {
      const auto* other = plan.find(*later);
      if (other == nullptr || !share_stateful_set(*node, *other) ||
          has_lower_ordinal(*other, *node) != goes_up)
        continue;
      std::iter_swap(place, later);
      node = other;
    }
  }
}

}  // namespace plan
