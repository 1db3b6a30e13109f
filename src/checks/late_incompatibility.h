// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "findings/finding.h"
#include "plan/plan.h"
#include "playbook/step.h"

namespace checks {

// Detects version incompatibilities that arose after the preflight checks because stream usage
// changed. Re-evaluates the rules for mixed-version clusters against the current streams and the
// original versions in `before`, and returns a note for each rule that would have blocked the
// upgrade. Skips streams whose content the run verifies.
findings::Findings find_late_incompatibilities(const plan::Plan& plan,
                                               const playbook::Steps& steps,
                                               const cluster::Snapshot& now,
                                               const cluster::Baseline& before);

}  // namespace checks
