// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"

namespace findings {

// The note of every check that lacks its input, if the run is still as safe as one by hand. `what` says
// what was not checked, and why.
extern const Kind kNotChecked;

}  // namespace findings
