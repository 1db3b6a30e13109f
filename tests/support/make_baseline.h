// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/snapshot_summary.h"

#include <utility>

namespace support {

// Returns the baseline of every node in the plan.
inline cluster::Baseline make_baseline(const plan::Plan& plan, const cluster::Snapshot& snapshot) {
  cluster::Baseline baseline;
  for (const auto& node : plan.nodes) {
    auto& entry = baseline[node.name];
    entry = cluster::node_baseline(node.name, snapshot);
    // Stored once for the cluster instead of for every node.
    if (entry.jetstream)
      baseline[cluster::kWholeCluster].jetstream = std::exchange(entry.jetstream, std::nullopt);
  }
  return baseline;
}

}  // namespace support
