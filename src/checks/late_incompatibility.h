// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "findings/finding.h"
#include "plan/plan.h"
#include "playbook/step.h"

namespace checks {

// Returns a note for each rule about mixed releases that would have refused the upgrade from `before`
// if the streams had been as they are now. Ignores the streams whose replicas the steps compare.
findings::Findings find_late_incompatibilities(const plan::Plan& plan,
                                               const playbook::Steps& steps,
                                               const cluster::Snapshot& now,
                                               const cluster::Baseline& before);

}  // namespace checks
