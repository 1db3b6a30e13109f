// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

#include <functional>
#include <string>
#include <vector>

namespace platform {

// Calls `work` for each node in parallel and blocks until all calls return. Nodes on the same
// remote host are processed sequentially over one connection; local nodes are not serialized.
//
// `work` must be thread-safe. The worker threads inherit the caller's WaitContext.
void for_each_node_parallel(const std::vector<const plan::Node*>& nodes,
                            const std::function<void(const plan::Node&)>& work);

using Sentences = std::vector<std::string>;

// Calls `describe` in parallel, once per distinct node. Returns the resulting sentences without
// duplicates, ordered by node name.
Sentences collect_sentences(const std::vector<const plan::Node*>& nodes,
                            const std::function<Sentences(const plan::Node&)>& describe);

}  // namespace platform
