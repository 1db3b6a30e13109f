// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "plan/plan.h"

#include <cstdint>
#include <string>

namespace checks {

// Returns the reason a node cannot be rolled back once the new version has run, or an empty string
// if it can. Rollback is blocked when the previous version cannot read or serve the JetStream
// store. Accepting the no-rollback risk does not change the result.
std::string rollback_blocker(const plan::Plan& plan,
                             const cluster::Snapshot& now,
                             const std::string& node,
                             const cluster::NodeBaseline& before);

// Returns whether the final output of an exited server proves that it never opened its JetStream
// store, which makes it safe to start the previous version. Lines logged by the previous process,
// `pid_before`, are ignored. If `pid_before` is 0 or 1 (as in a container), the PID cannot
// distinguish the two processes, so all lines are considered.
bool exited_before_opening_store(const std::string& last_output, std::uint64_t pid_before);

}  // namespace checks
