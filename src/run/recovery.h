// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/execution.h"

#include <string>

namespace run {

// Responds to a failed step. Returns nullopt if the run continues.
using FailureHandler =
    std::function<base::Result<EarlyOutcome>(const playbook::Step&, const Failure&)>;

// Brings a node to a consistent state by completing or reverting its change, as next_move()
// decides. If the change cannot be completed, `on_failure` takes over. If a revert fails, the server is
// started with whichever version is installed, because any version is better than a stopped server.
// `cause` is written to the journal.
//
// Returns nullopt on success, or the outcome that stops the run. Fails only with journal errors or
// ErrorCode::canceled.
base::Result<EarlyOutcome> settle_node(Execution& run,
                                       const std::string& node,
                                       Intent intent,
                                       const std::string& cause,
                                       const FailureHandler& on_failure);

// Returns whether a reload has broken something that only a restart resets, such as MQTT sessions.
bool needs_restart_to_undo(const playbook::Step& failed, const Failure& failure);

// Restores the previous config of a reloaded server, and restarts it. Returns like settle_node().
base::Result<EarlyOutcome> revert_by_restart(Execution& run,
                                             const std::string& node,
                                             const std::string& cause);

// Reverts a failed config reload that was applied to several servers at once. Reverts all the
// servers together, then verifies or recovers each one. Returns nullopt on success, or the outcome
// that stops the run.
base::Result<EarlyOutcome> recover_together(Execution& run,
                                            const playbook::Step& failed,
                                            const std::string& cause);

}  // namespace run
