// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

#include <map>
#include <string>

namespace plan {

// Serializes the plan as YAML to be stored at `plan.file`, omitting default values. Whatever the
// values contain, parsing the result yields either an equal plan or an error. `comments` maps field
// paths ("release", "nodes[0].args") to comments placed above those fields.
std::string write_plan(const Plan& plan, const std::map<std::string, std::string>& comments = {});

}  // namespace plan
