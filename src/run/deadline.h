// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/execution.h"

#include <string>

// The deadline is the end of a maintenance window. A run begins only the servers that it expects to
// finish by then (pace.h), and cleans up before it pauses.
namespace run {

bool is_past_deadline(const Execution& run);

// Returns why the next server does not fit into the window. Returns an empty string if it does, or if
// a server is in progress.
std::string describe_lack_of_time(const Execution& run);

// Removes the temporary node and the additional replicas, which a resumed run adds again. Does nothing
// while a server is in progress. Fails only with journal errors.
base::Result<void> clean_up_for_deadline(Execution& run);

}  // namespace run
