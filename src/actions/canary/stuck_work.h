// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/canary/canary_traffic.h"

namespace actions {

// Waits until all active work has moved since the checkpoint, or is idle, and tests whatever is stuck
// (invariant I44):
//
// 1. Its leaders move to an old server. If that does not help, so do the clients that may be involved.
// 2. Work that stays stuck there is excused, and the run continues.
// 3. Work that moves there returns to the canaries. It gets more time than its first stall has lasted, so
//    that a client's pause after each leader change does not look like a regression.
// 4. If it is stuck again, it goes back to the old server, and the result has a canary::kWorkStuck finding.
//
// Work that cannot be moved to an old server gets as long as a client may pause, and is then reported as
// canary::kInconclusive. Accepted findings are skipped. Fails only if the run is canceled.
base::Result<findings::Findings> check_work(Context& context, const canary::Checkpoint& checkpoint);

// Returns a finding if the reload of the step's server has left its MQTT sessions stuck, and a restart of
// that server would harm no stream. natsctl cannot move these clients, so only a restart frees them.
// Call it after check_work().
std::optional<findings::Finding> find_sessions_stuck_by_reload(const Context& context);

}  // namespace actions
