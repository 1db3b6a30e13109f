// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/step.h"
#include "run/event.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

// Estimates which servers a run can finish before its deadline. No I/O.
namespace run {

using StepDurations = std::map<std::string, base::nanoseconds>;  // by step ID

// Returns the forecast in the run's journal, corrected by the servers that are already done. Each step
// of a member is expected to differ from its forecast as it did on the slowest of those. Pauses, holds
// and approvals do not count.
StepDurations expected_durations(const std::vector<Event>& events);

struct TurnEstimate {
  std::string node;
  base::nanoseconds duration;  // from now until the server is done and the run has cleaned up
};

// Returns an estimate for each server that the remaining steps restart or reload, in their order.
std::vector<TurnEstimate> estimate_turns(const std::vector<const playbook::Step*>& remaining,
                                         const StepDurations& durations);

}  // namespace run
