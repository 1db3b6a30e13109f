// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/cluster_view.h"
#include "playbook/step.h"

#include <optional>
#include <set>
#include <string>
#include <vector>

// Updates the node order during a run. The JetStream meta leader may change at any time. The
// clients of a drained server often all choose the same other one, and would move again at once if
// that were next. So `meta-leader-last` and `fewest-clients-first` are evaluated again. Pure.
namespace playbook {

struct NewOrder {
  std::vector<std::string> nodes;
  std::string reason;  // a sentence for the operator
};

// Returns the new order of the members that are not in `started`. Returns nothing if the order is
// unchanged, or if the steps of a member are not contiguous. `view` must contain every member.
std::optional<NewOrder> reorder_remaining(const Steps& steps,
                                          const std::set<std::string>& started,
                                          const plan::ClusterView& view);

// Returns the list with the steps of these members in this order; all other steps keep their
// position. The steps of each member must be contiguous.
std::vector<Step> apply_node_order(const std::vector<Step>& list,
                                   const std::vector<std::string>& order);

}  // namespace playbook
