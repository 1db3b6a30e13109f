// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/review.h"

#include <functional>
#include <optional>
#include <string>

// Lets `natsctl upgrade` rehearse on a local copy of the cluster first, when the operator enters
// `r` at the prompt or passes --rehearse. The rehearsal itself is implemented in
// rehearsal/rehearse.h.
namespace commands {

// A callback that rehearses the whole upgrade, including intermediate versions, on a local copy of
// the cluster. Prints progress to stderr.
using Rehearse =
    std::function<RehearsalResult(const Session&, const playbook::Playbook&, const Review&)>;

// Estimates how long a rehearsal would take. Returns nullopt if a rehearsal is not worth offering,
// because the cluster does not use JetStream or its version would not change.
std::optional<base::nanoseconds> time_of_useful_rehearsal(const Review& review);

}  // namespace commands
