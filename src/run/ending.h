// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/execution.h"

namespace run {

// Observes the cluster, cleans up, releases the leases, and journals the run's Ending. What it finds
// can turn a success into a failure. Fails only with journal errors.
base::Result<Outcome> record_ending(Execution& run, Outcome outcome);

}  // namespace run
