// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"

#include <vector>

namespace rules {

// Returns every kind of finding that the catalog's rules can raise. These are defined in rules.yaml,
// so findings::all_kinds() does not include them.
std::vector<findings::Description> descriptions();

}  // namespace rules
