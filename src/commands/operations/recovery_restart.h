// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/review.h"

#include <optional>

// A faulty server blocks every run, even if it only needs a restart. `natsctl restart` therefore
// takes such a server first, in a run of its own that does not need a healthy cluster (I39). That run
// is called a recovery restart. It adds no temporary node or replicas, and leaves an unfinished run as it is.
namespace commands {

// Returns the review of the next recovery restart, or nullopt if the command is not a restart, or if no selected
// server needs one. A server needs a recovery restart, at most once per command, if
// - it has disabled JetStream, or is isolated;
// - it is the only selected server, and is at one end of every missing route;
// - it is down, and natsctl has started it before;
// - it is an unready Pod from an outdated template, as after a bad template was reverted.
std::optional<Review> review_recovery_restart(const Session& session,
                                              const playbook::Playbook& playbook);

}  // namespace commands
