// SPDX-License-Identifier: Apache-2.0
#include "run/deadline.h"

#include "plan/temp_node.h"
#include "playbook/playbook.h"
#include "playbook/render.h"
#include "playbook/scaling_window.h"
#include "run/pace.h"

#include <algorithm>

#include <fmt/core.h>

namespace run {

namespace {

// A run scales once for all servers if its versions cannot do that safely while they are mixed.
bool may_restore_replicas(const RunState& state) {
  if (!playbook::has_effect(state.steps, playbook::Effect::adds_replicas)) return false;
  if (playbook::scales_per_server(state.steps) || keeps_release(state.steps)) return true;
  const auto members = playbook::members_of(state.steps);
  const auto changed = std::ranges::count_if(
      members, [&](const auto& node) { return is_changed(state.phase_of(node)); });
  return changed == 0 || changed == std::ssize(members);
}

}  // namespace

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

base::Result<void> clean_up_for_deadline(Execution& run) {
  if (!run.state().node_in_progress().empty()) return {};
  for (const auto& step : undo_steps(run.state())) {
    const bool is_allowed = step.type().removes_temp_node()
                                ? !plan::is_watched_through_temp_node(run.context.plan)
                                : may_restore_replicas(run.state());
    if (step.stage != playbook::Stage::release || !is_allowed) continue;
    // A second signal or a network outage ends the cleanup.
    const auto done = run.try_to_execute(step);
    if (!done) return done.error().code == base::ErrorCode::canceled ? base::Result<void>() : done;
  }
  return {};
}

}  // namespace run
