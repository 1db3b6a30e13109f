// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

#include <functional>
#include <span>
#include <string>

// The order in which the Pods of a StatefulSet change their version. Kubernetes can keep only the
// lowest-numbered Pods on an earlier template (platform/kubernetes/partition.h), so any other order
// would leave a stopped run unprotected. No I/O.
namespace plan {

// Returns whether both nodes are Pods of the same StatefulSet.
bool share_stateful_set(const Node& one, const Node& other);

// Sorts the Pods of each StatefulSet among the positions that they have in `members`, from the highest
// ordinal down. Sorts them upward if the StatefulSet's first Pod `has_goal_version`, because the others
// are then returning to its template. Other members keep their positions.
void sort_pods(std::span<std::string> members,
               const Plan& plan,
               const std::function<bool(const std::string& member)>& has_goal_version);

}  // namespace plan
