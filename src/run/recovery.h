// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/execution.h"

#include <string>

namespace run {

// Looks at a member, and executes the move that next_move() decides on. If the new release gets a
// chance and fails its gate, the node is recovered. No server stays down: after a failed recovery it is
// started with the active release, because any release is better than none. `cause` is journaled.
//
// Returns how the run stops if that has not worked. Errors are those of the journal, and
// ErrorCode::canceled.
base::Result<EarlyOutcome> settle_node(Execution& run,
                                       const std::string& node,
                                       Intent intent,
                                       const std::string& cause);

// Undoes a step that has reloaded several members at once, again on all of them at once. Then verifies or
// recovers each of them. Returns like settle_node().
base::Result<EarlyOutcome> recover_together(Execution& run,
                                            const playbook::Step& failed,
                                            const std::string& cause);

}  // namespace run
