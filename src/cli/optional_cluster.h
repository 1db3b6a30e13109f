// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cli/command.h"

namespace cli {

// For a command that also works without a cluster. Returns whether the command line names one, with a
// plan, a URL, a discovery option or a nats CLI context.
bool names_cluster(const Globals& globals, const commands::PlanSource& source);

// For a command that takes a run ID in place of a cluster. Returns whether the argument is one.
bool names_run(const Globals& globals, const commands::PlanSource& source);

}  // namespace cli
