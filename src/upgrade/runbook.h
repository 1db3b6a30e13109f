// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/review.h"

namespace upgrade {

// `natsctl runbook`: prints the steps with the commands that an operator would type. Returns the
// exit code.
int show_runbook(const Settings& settings, const PlanSource& source);

}  // namespace upgrade
