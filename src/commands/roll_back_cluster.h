// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/control.h"
#include "commands/plan_source.h"
#include "commands/session.h"
#include "run/run_state.h"

#include <optional>

namespace commands {

// Implements `natsctl rollback CLUSTER`, which needs no journal. Starts a new run that undoes the named or the last
// change of version or config in the cluster's history, or finishes an interrupted rollback. That run
// has the checks and the confirmation of any other. A release in `cluster` is used instead of the last change.
// Prints its own errors and returns the exit code.
int roll_back_cluster(const Settings& settings,
                      const PlanSource& cluster,
                      const ControlOptions& options);

// Returns the source of a new run that undoes `state`, if a server's version has been changed outside
// that run. The run's own rollback would refuse, or would change a server that it has not touched.
std::optional<PlanSource> undo_after_other_change(const Session& session,
                                                  const run::RunState& state);

}  // namespace commands
