// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/execution.h"

#include <string>

// The deadline is the end of a maintenance window. A run begins only the servers that it expects to
// finish by then (pace.h).
namespace run {

bool is_past_deadline(const Execution& run);

// Returns why the next server does not fit into the window. Returns an empty string if it does, or if
// a server is in progress.
std::string describe_lack_of_time(const Execution& run);

}  // namespace run
