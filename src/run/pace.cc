// SPDX-License-Identifier: Apache-2.0
#include "run/pace.h"

#include <algorithm>

namespace run {

namespace {

using base::nanoseconds;

struct MeasuredStep {
  nanoseconds planned;
  nanoseconds took;

  // A delay, such as a slow start, does not grow with the forecast. A gain cannot exceed it.
  nanoseconds apply_to(nanoseconds forecast) const {
    if (took >= planned) return forecast + took - planned;
    return std::chrono::duration_cast<nanoseconds>(
        forecast * (base::to_seconds(took) / base::to_seconds(planned)));
  }
};

nanoseconds duration_of(const StepDurations& durations, const std::string& step) {
  const auto at = durations.find(step);
  return at == durations.end() ? nanoseconds() : at->second;
}

// "A/restart-node" -> "/restart-node"
std::string kind_of_step(const std::string& step, const std::string& node) {
  return step.substr(std::min(node.size(), step.size()));
}

// Returns the measurements by kind of step. A step includes the wait for the other servers before it.
std::multimap<std::string, MeasuredStep> measure_steps(const std::vector<Event>& events,
                                                       const StepDurations& forecast) {
  std::multimap<std::string, MeasuredStep> measured;
  base::WallTime since;
  bool is_skipped = false;
  for (const auto& event : events) {
    if (event.is<StepStarted>() || event.is<StepSkipped>()) is_skipped = event.is<StepSkipped>();
    if (event.is<StepFinished>() && !is_skipped && !event.step.starts_with(playbook::kUndoPrefix))
      measured.emplace(kind_of_step(event.step, event.node),
                       MeasuredStep{duration_of(forecast, event.step), event.time - since});
    if (event.is<RunStarted>() || event.is<StepFinished>() || event.is<RunResumed>() ||
        event.is<HoldEnded>() || event.is<ApprovalGiven>())
      since = event.time;
  }
  return measured;
}

bool is_cleanup(const playbook::Step& step) {
  return step.releases() && !step.is_of_member();
}

}  // namespace

StepDurations expected_durations(const std::vector<Event>& events) {
  const auto* started = events.empty() ? nullptr : events.front().as<RunStarted>();
  if (started == nullptr) return {};
  const StepDurations forecast(started->forecast.begin(), started->forecast.end());
  const auto measured = measure_steps(events, forecast);
  auto expected = forecast;
  for (const auto& step : started->steps.list) {
    const auto [first, end] = measured.equal_range(kind_of_step(step.id, step.node));
    if (!step.is_of_member() || first == end) continue;
    auto& longest = expected[step.id] = {};
    for (auto at = first; at != end; ++at)
      longest = std::max(longest, at->second.apply_to(duration_of(forecast, step.id)));
  }
  return expected;
}

std::vector<TurnEstimate> estimate_turns(const std::vector<const playbook::Step*>& remaining,
                                         const StepDurations& durations) {
  nanoseconds elapsed{};
  for (const auto* step : remaining) {
    if (is_cleanup(*step)) elapsed += duration_of(durations, step->id);
  }
  std::vector<TurnEstimate> turns;
  for (const auto* step : remaining) {
    if (!is_cleanup(*step)) elapsed += duration_of(durations, step->id);
    if (!turns.empty() && turns.back().node == step->node) {
      turns.back().duration = elapsed;
    } else if (step->is_of_member() && step->applies_change()) {
      turns.push_back({step->node, elapsed});
    }
  }
  return turns;
}

}  // namespace run
