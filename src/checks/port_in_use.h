// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/plan.h"
#include "platform/executor.h"

namespace checks {

extern const findings::Kind kPortInUse;

// Returns whether a process is listening on `address` on the node's host. `facts` describes that
// host.
bool is_in_use(const plan::Address& address, const plan::Node& node, const platform::Facts& facts);

}  // namespace checks
