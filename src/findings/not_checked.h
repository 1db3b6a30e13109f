// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"

namespace findings {

// The note reported when a check is skipped because its input is unavailable. Notes never block a
// run, so use this only if skipping the check leaves the run at least as safe as doing the
// operation by hand. Finding::what should state what was skipped and why.
extern const Kind kNotChecked;

// The note for a part of the real cluster that a rehearsal does not exercise (invariant I22).
extern const Kind kPartNotRehearsed;

// Returns whether the finding says that something was not tested. A report must not show it as passed.
bool is_skipped(const Finding& finding);

}  // namespace findings
