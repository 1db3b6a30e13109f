// SPDX-License-Identifier: Apache-2.0
#include "run/interruptions.h"

#include "run/status.h"

#include <algorithm>

namespace run {

namespace {

// `more` may cover the same time as `worst`, so nothing is added up.
void keep_worst(Measurements& worst, const Measurements& more) {
  const auto unobserved = std::max(worst.outages.unobserved, more.outages.unobserved);
  auto outages = more.outages;
  outages.merge(worst.outages);
  outages.unobserved = unobserved;
  worst.outages = std::move(outages);
  if (more.longest_pause <= worst.longest_pause) return;
  worst.longest_pause = more.longest_pause;
  worst.paused_consumer = more.paused_consumer;
}

Measurements measurements_in(const Ending& ending) {
  return {ending.outages, ending.consumers.paused_consumer, ending.consumers.longest_pause};
}

// An operator who aborts or rolls back an idle run does so in a new process.
bool begins_process(const Event& event) {
  const auto* received = event.as<RequestReceived>();
  return event.is<RunResumed>() ||
         (received && !received->from_elsewhere && received->request != ControlRequest::pause);
}

}  // namespace

void apply_to_interruptions(RunState& state, const Event& event) {
  auto& own = state.interruptions;
  const auto* ending = event.ending();
  if (const auto* sample = event.as<ClusterSampled>(); ending || (sample && sample->measured)) {
    keep_worst(own.measured, ending ? measurements_in(*ending) : *sample->measured);
    own.measured_at = event.time;
  }
  if (begins_process(event) && state.phase == Phase::running)
    own.unwatched += event.time - state.ended;

  const auto* stopped = event.as<PathStopped>();
  const bool has_paused = event.is<RunPaused>() && !state.failed;
  if ((has_paused && status_of(ending->reason) == Status::failed) ||
      (stopped && stopped->reason == Reason::hop_refused && state.succeeded()))
    own.failed_stops.push_back({.time = event.time, .text = event.text});
}

Measurements measurements_of(const RunState& state) {
  Measurements all;
  base::nanoseconds unobserved{};
  for (const auto& hop : state.path.other_hops) {
    keep_worst(all, hop->interruptions.measured);
    unobserved += hop->interruptions.measured.outages.unobserved;
  }
  keep_worst(all, state.interruptions.measured);
  all.outages.unobserved = unobserved + state.interruptions.measured.outages.unobserved;
  return all;
}

}  // namespace run
