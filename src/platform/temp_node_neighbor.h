// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/proc.h"
#include "base/result.h"
#include "plan/plan.h"

#include <string>

// A temporary node that runs as a plain process uses the OS user of a cluster member on the same
// host, called its neighbor. It is therefore safe for it to run the neighbor's binary (I30).
namespace platform {

// Returns the temporary node's neighbor: preferably the member it is copied from, otherwise any
// server process on the same host. Returns nullptr if there is none.
const plan::Node* neighbor_of_temp_node(const plan::Plan& plan);

// Returns whether the temporary node runs in the same environment and as the same user as `member`.
bool temp_node_runs_as(const plan::Plan& plan, const plan::Node& member);

// Stages the binary of `process`, which runs on the node's host, as a release for `node`. The
// binary never leaves the host. Idempotent.
base::Result<void> stage_binary_of_process(const plan::Node& node,
                                           const base::ProcessId& process,
                                           const std::string& version);

}  // namespace platform
