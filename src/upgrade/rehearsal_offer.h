// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/review.h"

#include <functional>
#include <optional>
#include <string>

// Interface to the rehearsal that precedes an upgrade when the operator answers `r` or passes
// --rehearse. Implemented in a higher layer, rehearsal/rehearse.h.
namespace upgrade {

// Rehearses every hop of the reviewed upgrade without changing the cluster. Prints progress on
// stderr.
using Rehearse =
    std::function<RehearsalResult(const Session&, const playbook::Playbook&, const Review&)>;

// Estimates how long a rehearsal would take. Returns nullopt unless the run changes the version of
// a JetStream cluster.
std::optional<base::nanoseconds> time_of_useful_rehearsal(const Review& review);

}  // namespace upgrade
