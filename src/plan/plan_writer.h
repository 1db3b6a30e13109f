// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

#include <map>
#include <string>

namespace plan {

// Serializes the plan as YAML to be stored at `plan.file`, omitting default values. Values are
// escaped, so the output never parses as a different plan, although an invalid plan will fail to
// parse. `comments` maps field paths ("release", "nodes[0].args") to comments placed above those
// fields.
std::string write_plan(const Plan& plan, const std::map<std::string, std::string>& comments = {});

}  // namespace plan
