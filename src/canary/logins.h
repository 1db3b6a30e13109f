// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <string>
#include <vector>

namespace canary {

// The clients and leaf nodes that only the change of a server can have locked out.
struct LockedOut {
  std::vector<std::string> instances = {};  // see cluster::instance_name()
  std::size_t tolerated = 1;                // so many may be rejected for reasons of their own
  bool is_served_by_old_server = false;     // the application of one of them is connected there now

  bool is_significant() const { return instances.size() > tolerated || is_served_by_old_server; }
};

// Returns none if the node's logins are unknown. Pure.
LockedOut find_locked_out(const cluster::Baseline& before,
                          const cluster::Snapshot& now,
                          const std::string& node);

}  // namespace canary
