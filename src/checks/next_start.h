// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"
#include "platform/executor.h"

namespace checks {

// Fails if a member's next start would not run the plan's release, for example because configuration
// management has put the old binary back (invariant I26).
// REQUIRES: all members run that release.
base::Result<void> verify_next_start(const plan::Plan& plan, platform::Executors& executors);

}  // namespace checks
