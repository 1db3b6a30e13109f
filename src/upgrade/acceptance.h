// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/acceptances.h"
#include "plan/plan.h"
#include "run/run_state.h"
#include "upgrade/settings.h"

#include <string>
#include <vector>

// The catalog of finding IDs, and validation of the risks that the operator accepts.
namespace upgrade {

// Returns every kind of finding, including those of the compatibility rules, sorted by ID.
std::vector<findings::Description> finding_catalog();

// Returns whether all entries have known finding IDs, and prints an error for each unknown ID.
// `origin` identifies the source of the entries in the error message.
bool has_known_ids(const findings::Acceptances& accepted, const std::string& origin);

// Adds the risks accepted in the current plan file to `plan`. A run otherwise keeps its original
// plan, so any other edit only prints a warning. Returns false if an accepted risk has an unknown
// ID.
bool add_acceptances_of_file(const Settings& settings, plan::Plan& plan, const run::RunState& run);

// Implements `natsctl explain`. Lists all IDs if `id` is empty. Returns the exit code.
int explain_finding(const Settings& settings, const std::string& id);

}  // namespace upgrade
