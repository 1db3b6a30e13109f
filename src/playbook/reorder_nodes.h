// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/cluster_view.h"
#include "playbook/step.h"

#include <optional>
#include <set>
#include <string>
#include <vector>

// Reorders the remaining servers during a run by reapplying the sort criteria `meta-leader-last`
// and `fewest-clients-first`. This is necessary because the JetStream meta leader can change at any
// time. Also, drained clients often all reconnect to the same server, and would be moved again
// immediately if that server were next. No I/O.
namespace playbook {

struct NewOrder {
  std::vector<std::string> nodes;
  std::string reason;  // a sentence for the operator
};

// Returns a new order for the servers that the run has not reached yet (those not in `started`).
// Returns nullopt if the order is unchanged, or if a server's steps are not contiguous and so
// cannot be moved. `view` must contain every cluster member.
std::optional<NewOrder> reorder_remaining(const Steps& steps,
                                          const std::set<std::string>& started,
                                          const plan::ClusterView& view);

// Returns `list` with the per-server steps rearranged to follow `order`. All other steps keep their
// position. Each server's steps must be contiguous.
std::vector<Step> apply_node_order(const std::vector<Step>& list,
                                   const std::vector<std::string>& order);

}  // namespace playbook
