// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/event.h"

#include <vector>

// What the last Ending of a run does not tell about the processes that have executed it. Together,
// they make outages, pauses and failures whole across kills and resumes. No I/O.
namespace run {

struct RunState;

struct Interruptions {
  // The worst values in any cluster sample, and the outages that were ongoing at `measured_at`.
  Measurements measured;
  base::WallTime measured_at;
  base::nanoseconds unwatched{};    // total time from a kill to the next process
  std::vector<Event> failed_stops;  // each pause for a failure that was not that of a step
};

// Called by apply(), before the event changes anything else.
void apply_to_interruptions(RunState& state, const Event& event);

// Returns the measurements of all processes of all hops.
Measurements measurements_of(const RunState& state);

}  // namespace run
