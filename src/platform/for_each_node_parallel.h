// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

#include <functional>
#include <string>
#include <vector>

namespace platform {

// Calls `work` for each node, several at a time. Nodes of the same remote host are processed
// sequentially over one connection; local nodes are not serialized. Blocks until all are done.
//
// `work` is called concurrently from several threads, but not for nodes of the same remote host.
// These threads have the WaitContext of the caller.
void for_each_node_parallel(const std::vector<const plan::Node*>& nodes,
                            const std::function<void(const plan::Node&)>& work);

using Sentences = std::vector<std::string>;

// Calls `describe` in the same way, once for each distinct node. Returns each sentence once, ordered by
// the name of its first node.
Sentences collect_sentences(const std::vector<const plan::Node*>& nodes,
                            const std::function<Sentences(const plan::Node&)>& describe);

}  // namespace platform
