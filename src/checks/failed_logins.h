// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "findings/finding.h"
#include "plan/plan.h"

namespace checks {

// Tries each login of the plan (`auth`, `probe.auth`, `system_auth`) on every server that answers.
findings::Findings failed_logins(const plan::Plan& plan, const cluster::Snapshot& now);

}  // namespace checks
