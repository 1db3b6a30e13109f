// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/proc.h"
#include "base/result.h"
#include "plan/plan.h"

#include <string>

// Helpers for the temporary node's "neighbor", a cluster member on the same host. Outside
// containers, the temporary node runs as the same OS user as its neighbor, so reusing the
// neighbor's binary cannot escalate privileges (invariant I30).
namespace platform {

// Returns a cluster member that runs as a process on the temporary node's host, preferring the
// member whose config the temporary node copies. Returns nullptr if there is none, or if the
// temporary node runs in a container or Pod.
const plan::Node* neighbor_of_temp_node(const plan::Plan& plan);

// Returns whether the temporary node runs in the same environment and as the same user as `member`.
bool temp_node_runs_as(const plan::Plan& plan, const plan::Node& member);

// Copies the binary of `process` into the node's state directory as release `version`. The process
// must be running on the node's host. Idempotent.
base::Result<void> stage_binary_of_process(const plan::Node& node,
                                           const base::ProcessId& process,
                                           const std::string& version);

}  // namespace platform
