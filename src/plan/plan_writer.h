// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

#include <map>
#include <string>

namespace plan {

// Returns the plan as YAML for the path `plan.file`. Omits default values; reading the text returns
// an equal plan or an error, whatever its values contain. `comments` are placed above the fields that their keys name ("release",
// "nodes[0].args").
std::string write_plan(const Plan& plan, const std::map<std::string, std::string>& comments = {});

}  // namespace plan
