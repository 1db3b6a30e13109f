// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/cluster_view.h"
#include "plan/plan.h"
#include "playbook/playbook.h"

#include <string>
#include <vector>

namespace playbook {

// The servers to change, in order, and the servers to skip.
struct NodeOrder {
  std::vector<std::string> nodes;
  std::vector<Skipped> skipped;
};

// Sorts the servers by the criteria in `order` (see order_words()), breaking ties by plan order.
// Servers that already run the target version are skipped unless `release` is ReleaseChange::none.
NodeOrder order_nodes(const plan::Plan& plan,
                      const std::vector<std::string>& order,
                      const plan::ClusterView& view,
                      ReleaseChange release = ReleaseChange::any);

// Returns the value of Plan::only for which the steps were compiled.
std::vector<std::string> selection_of(const plan::Plan& plan, const Steps& steps);

}  // namespace playbook
