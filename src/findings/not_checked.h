// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"

namespace findings {

// The note reported when a check is skipped because its input is unavailable. Use it only if the
// run is still as safe as a manual one. `what` should state what was skipped and why.
extern const Kind kNotChecked;

}  // namespace findings
