// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"

namespace checks {

// Reports what an earlier upgrade of these servers has left undone or unverified.
findings::Findings check_previous_run(const Input& input);

}  // namespace checks
