// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <string>
#include <vector>

namespace canary {

// The clients and leaf nodes that fail to authenticate with an updated server, where the update is
// the only possible cause.
struct LockedOut {
  std::vector<std::string> instances = {};  // client names, e.g. "orders-17 (10.0.0.7)"
  std::size_t tolerated = 1;                // how many may fail for unrelated reasons
  bool is_served_by_old_server = false;     // an affected application is connected to an old server

  bool is_significant() const { return instances.size() > tolerated || is_served_by_old_server; }
};

// Returns the clients that have started to fail authentication on `node` since the cluster state
// `before` was recorded. The result is empty if there is no authentication data for the node. No
// I/O.
LockedOut find_locked_out(const cluster::Baseline& before,
                          const cluster::Snapshot& now,
                          const std::string& node);

}  // namespace canary
