// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "findings/finding.h"
#include "plan/plan.h"

namespace checks {

// Tries the plan's credentials (`auth`, `probe.auth`, `system_auth`) on every responsive server,
// and returns a finding for each failure.
findings::Findings find_auth_failures(const plan::Plan& plan, const cluster::Snapshot& now);

}  // namespace checks
