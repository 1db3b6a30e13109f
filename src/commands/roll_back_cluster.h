// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/control.h"
#include "commands/plan_source.h"

namespace commands {

// Implements `natsctl rollback CLUSTER`, which needs no journal. Starts a new run that undoes the last
// change of version or config in the cluster's history, or finishes an interrupted rollback. That run
// has the checks and the confirmation of any other. A release in `cluster` is used instead of the history. Prints its own
// errors and returns the exit code.
int roll_back_cluster(const Settings& settings,
                      const PlanSource& cluster,
                      const ControlOptions& options);

}  // namespace commands
