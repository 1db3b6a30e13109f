// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/execution.h"

#include <string>

namespace run {

// Inspects a member and carries out the decision of next_move(). If the new version is tried and
// fails its health gate, the node is recovered. If recovery fails, the server is started with the
// active version, because any version is better than a stopped server. `cause` is written to the
// journal.
//
// Returns nullopt on success, or the outcome that stops the run. Fails only with journal errors or
// ErrorCode::canceled.
base::Result<EarlyOutcome> settle_node(Execution& run,
                                       const std::string& node,
                                       Intent intent,
                                       const std::string& cause);

// Undoes a simultaneous reload of several members, again simultaneously, and then verifies or
// recovers each member. The return value is the same as for settle_node().
base::Result<EarlyOutcome> recover_together(Execution& run,
                                            const playbook::Step& failed,
                                            const std::string& cause);

}  // namespace run
