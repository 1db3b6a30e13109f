// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"

#include <string>

namespace platform {

// Makes the `sudo` in a runbook's remote commands work, although they have no terminal. Turns sudo off
// in the plan for the hosts on which the operator is root, because those may not have it. Returns the
// lines that end the runbook's setup block. They ask for the password once if a host needs one, and are
// empty otherwise. Read-only.
base::Result<std::string> prepare_sudo_for_runbook(plan::Plan& plan);

}  // namespace platform
