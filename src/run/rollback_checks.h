// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check_table.h"
#include "run/next_steps.h"

#include <string>

// Preflight checks for a rollback. A rollback restarts servers like any other run, with the
// previous version as the target, so the same checks apply. All functions are read-only. `plan` is
// the run's plan.
namespace run {

// Checks all nodes that a rollback would restore to their previous version.
findings::Findings check_rollback(const plan::Plan& plan,
                                  const RunState& state,
                                  const checks::LiveCluster& live);

// Checks one node immediately before it is rolled back, which may be days after check_rollback().
findings::Findings check_node_rollback(const plan::Plan& plan,
                                       const RunState& state,
                                       const std::string& node,
                                       const checks::LiveCluster& live);

// Inspects the node to determine what its server is running and whether anything blocks a rollback.
// Fails if the host is unreachable.
base::Result<Observation> observe_node(const plan::Plan& plan,
                                       const RunState& state,
                                       const std::string& node,
                                       const checks::LiveCluster& live);

}  // namespace run
