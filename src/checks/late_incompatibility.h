// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "plan/plan.h"
#include "playbook/step.h"

#include <string>

namespace checks {

// Returns a rule about mixed releases that would have refused the upgrade from `before` if the streams
// had been as they are now, with the remedy; empty if there is none. Ignores the streams whose
// replicas the steps compare.
std::string find_late_incompatibility(const plan::Plan& plan,
                                      const playbook::Steps& steps,
                                      const cluster::Snapshot& now,
                                      const cluster::Baseline& before);

}  // namespace checks
