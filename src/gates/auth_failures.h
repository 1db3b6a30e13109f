// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <cstddef>
#include <string>
#include <vector>

namespace gates {

// The clients and leaf nodes that only the change of a server can have locked out.
struct LockedOut {
  std::vector<std::string> instances = {};  // see cluster::instance_name()
  std::size_t tolerated = 1;                // so many may be rejected for reasons of their own
  // One of them is a leaf node that a server with another release serves now.
  bool has_served_leaf_node = false;

  bool is_significant() const { return instances.size() > tolerated || has_served_leaf_node; }
};

// Returns none if the node's logins are unknown. Pure.
LockedOut find_locked_out(const cluster::Baseline& before,
                          const cluster::Snapshot& now,
                          const std::string& node);

}  // namespace gates
