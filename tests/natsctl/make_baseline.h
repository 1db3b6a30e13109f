// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "monitor/snapshot_summary.h"

#include <utility>

namespace support {

// Returns the baseline of every node in the plan.
inline monitor::Baseline make_baseline(const plan::Plan& plan, const monitor::Snapshot& snapshot) {
  monitor::Baseline baseline;
  for (const auto& node : plan.nodes) {
    auto& entry = baseline[node.name];
    entry = monitor::node_baseline(node.name, snapshot);
    // Stored once for the cluster instead of for every node.
    if (entry.jetstream)
      baseline[monitor::kWholeCluster].jetstream = std::exchange(entry.jetstream, std::nullopt);
  }
  return baseline;
}

}  // namespace support
