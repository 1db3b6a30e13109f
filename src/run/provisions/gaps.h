// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/provisions/demand.h"
#include "run/runner_context.h"

#include <vector>

namespace run {

// Compares the demand with the cluster, and returns the steps that close the gaps, in order. Omits a
// removal that is not safe now. Changes nothing.
std::vector<playbook::Step> find_gaps(RunnerContext& context,
                                      const RunState& state,
                                      const Occasion& occasion);

}  // namespace run
