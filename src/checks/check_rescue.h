// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"

// The checks of a repair that removes peers from a meta group without a quorum.
namespace checks {

extern const findings::Kind kCannotRepair;
extern const findings::Kind kMetaRescue;

// Returns whether this is such a repair. check_rescue() then stands for the symptoms of the lost quorum.
bool is_rescue(const Input& input);

// Returns the errors that forbid the rescue, or else its risks. Watches the survivors for some seconds,
// and tries the route addresses of the lost peers, but needs no response from those.
findings::Findings check_rescue(const Input& input);

}  // namespace checks
