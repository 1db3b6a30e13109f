// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/acceptances.h"
#include "plan/plan.h"
#include "run/run_state.h"
#include "upgrade/settings.h"

#include <string>
#include <vector>

// The IDs of all findings, and the ways in which the operator accepts a risk.
namespace upgrade {

// Returns every kind of finding, including those of the compatibility rules, sorted by ID.
std::vector<findings::Description> finding_catalog();

// Prints an error for each entry with an unknown ID. `origin` names where the entries come from.
// Returns whether all IDs are known.
bool has_known_ids(const findings::Acceptances& accepted, const std::string& origin);

// A run keeps the plan with which it started, except for policy.accept. Adds the acceptances of the
// plan's file to `plan`, and reports any other edit. Returns false if one of them has an unknown ID.
bool add_acceptances_of_file(const Settings& settings, plan::Plan& plan, const run::RunState& run);

// `natsctl explain`. Lists all IDs if `id` is empty. Returns the exit code.
int explain_finding(const Settings& settings, const std::string& id);

}  // namespace upgrade
