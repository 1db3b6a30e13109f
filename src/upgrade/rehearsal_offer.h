// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/review.h"

#include <functional>
#include <optional>
#include <string>

// The rehearsal before an upgrade: on `r` at the prompt, or with --rehearse. rehearsal/rehearse.h
// implements it, on top of this directory.
namespace upgrade {

// Rehearses every hop of the review. It changes nothing in the cluster, and prints its progress on stderr.
using Rehearse =
    std::function<RehearsalResult(const Session&, const playbook::Playbook&, const Review&)>;

// Returns how long a rehearsal takes; nothing unless JetStream gets another release.
std::optional<base::nanoseconds> time_of_useful_rehearsal(const Review& review);

}  // namespace upgrade
