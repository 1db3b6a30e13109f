// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/settings.h"
#include "findings/acceptances.h"
#include "plan/plan.h"
#include "run/run_state.h"

#include <string>
#include <vector>

// Lists and explains finding IDs, and validates the IDs of the risks that the operator accepts.
namespace commands {

// Returns every kind of finding, including those of the compatibility rules, sorted by ID.
std::vector<findings::Description> finding_catalog();

// Returns whether all entries have known finding IDs, and prints an error for each unknown ID.
// `origin` identifies the source of the entries in the error message.
bool has_known_ids(const findings::Acceptances& accepted, const std::string& origin);

// Rereads the run's plan file, and adds the risks listed under policy.accept to `plan`. Any other
// edit to the file is ignored with a warning, because a run keeps the plan that it started with.
// Returns false if an accepted risk has an unknown ID.
bool add_acceptances_of_file(const Settings& settings, plan::Plan& plan, const run::RunState& run);

// Implements `natsctl explain`: prints the explanation of a finding or exit reason, or lists all
// finding IDs if `id` is empty. Returns the exit code.
int explain_finding(const Settings& settings, const std::string& id);

}  // namespace commands
