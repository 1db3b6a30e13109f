// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/problem.h"
#include "plan/field_locations.h"
#include "plan/plan.h"

// Cross-field plan validation. Each function reports all problems, with positions and hints.
namespace plan {

// Checks names, addresses and durations for consistency. No I/O.
base::Problems check_plan(const Plan& plan, const FieldLocations& locations);

// Checks that the local files referenced by the plan exist, and that binaries are executable and
// match their checksums. Read-only.
base::Problems check_files(const Plan& plan, const FieldLocations& locations);

}  // namespace plan
