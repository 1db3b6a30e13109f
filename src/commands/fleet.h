// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/plan_source.h"

// `status` and `check` for several plans, with one row for each cluster.
//
// Each cluster gets a natsctl process of its own, which reports in JSON. The target, the ssh
// connections and the cached facts belong to a process, and must not mix between clusters (I41).
namespace commands {

// Returns whether the locations are several plan files, rather than the URLs of one cluster.
bool names_fleet(const PlanSource& source);

// Runs the current command for all plans in parallel, and prints each row without waiting for slow
// clusters. Returns the highest exit code.
int show_fleet(const Settings& settings, const PlanSource& source);

}  // namespace commands
