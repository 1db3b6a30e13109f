// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "actions/common/best_effort.h"

namespace actions {

// Returns the groups that the run has scaled up, but that have their original replica count again,
// and a replica on `node`. That happens when an application redeclares its stream. No I/O.
GroupKeys find_reset_groups(const ScaledGroups& scaled,
                            const cluster::Snapshot& now,
                            const std::string& node);

}  // namespace actions
