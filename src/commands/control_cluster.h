// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/control.h"
#include "commands/plan_source.h"

// `resume`, `abort` and `pause` with a cluster in place of a run ID. They act on the cluster's unfinished
// run. If its journal is on another machine, a new run takes it over, after a confirmation. Each
// function prints its own errors and returns the exit code.
namespace commands {

int resume_cluster(const Settings& settings, const PlanSource& cluster, ControlOptions options);

// `request` is a pause or an abort.
int stop_cluster_run(const Settings& settings,
                     const PlanSource& cluster,
                     ControlOptions options,
                     run::ControlRequest request);

}  // namespace commands
