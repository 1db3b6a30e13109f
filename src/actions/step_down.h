// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

namespace actions {

// The step-down action: moves all Raft leaders off the step's server. Best effort.
base::Result<void> move_leaders_away(Context& context);

}  // namespace actions
