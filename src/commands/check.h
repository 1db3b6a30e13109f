// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/execute_run.h"

// The commands that only show a review (review.h).
namespace commands {

// Implements `natsctl check`: runs the preflight checks and prints the findings. If no target
// version is given, also advises whether to upgrade. Returns the exit code.
int check_plan(const Settings& settings, const PlanSource& source);

// Implements `natsctl upgrade --dry-run`: prints the planned upgrade and the preflight findings
// without changing the cluster. Returns the exit code, which is the same as that of `natsctl check`.
int show_plan(const Settings& settings, const PlanSource& source, const RunOptions& options);

}  // namespace commands
