// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/execution.h"

#include <string>
#include <vector>

namespace run {

// Returns what applications will notice of the provisions that remain during a pause or a wait. Empty
// if nothing.
std::string describe_lasting_impact(const Execution& run);

// Removes the files of a finished run's temporary node. Returns a sentence for each provision that
// remains in the cluster (invariant I16).
std::vector<std::string> clean_up_provisions(Execution& run, const Outcome& outcome);

}  // namespace run
