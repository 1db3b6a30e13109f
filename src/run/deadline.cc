// SPDX-License-Identifier: Apache-2.0
#include "run/deadline.h"

#include "playbook/render.h"
#include "run/pace.h"

#include <fmt/core.h>

namespace run {

bool is_past_deadline(const Execution& run) {
  return run.options.deadline && run.context.clock.now() >= *run.options.deadline;
}

std::string describe_lack_of_time(const Execution& run) {
  const auto& state = run.state();
  if (!run.options.deadline || state.request || !state.node_in_progress().empty()) return {};
  const auto turns =
      estimate_turns(state.remaining_steps(), expected_durations(run.recorder.events()));
  const base::nanoseconds left = *run.options.deadline - run.context.clock.now();
  if (turns.empty() || turns.front().duration <= left) return {};
  return fmt::format("{} was not begun, because it needs about {} and would miss the deadline",
                     turns.front().node,
                     playbook::format_estimate(turns.front().duration));
}

}  // namespace run
