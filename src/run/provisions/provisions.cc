// SPDX-License-Identifier: Apache-2.0
#include "run/provisions/provisions.h"

#include "platform/platform.h"
#include "playbook/playbook.h"
#include "run/execution.h"
#include "run/provisions/gaps.h"

#include <algorithm>
#include <ranges>

namespace run {

using playbook::Step;

// Closing one gap can open another: a removal of replicas may need the temporary node.
StepResult Provisions::close_gaps(const Occasion& occasion, const std::stop_token& stop) {
  for (std::set<std::string> tried;;) {
    const auto gaps = find_gaps(run_.context, run_.state(), occasion);
    const auto gap =
        std::ranges::find_if(gaps, [&](const Step& step) { return !tried.contains(step.id); });
    if (gap == gaps.end()) {
      open_gaps_ = {std::from_range, std::views::transform(gaps, &Step::id)};
      return {};
    }
    tried.insert(gap->id);
    auto done = gap->releases() ? StepResult(run_.try_to_execute(*gap)) : run_.execute(*gap, stop);
    // A removal has no gate, and whatever follows must not judge by samples from before it.
    if (done && gap->releases()) run_.context.poller.refresh({});
    if (done) continue;
    auto& failure = done.failure();
    failure.provision = gap->id;
    // The temporary Pod may have been removed to make room for a member, which has not failed.
    if (gap->provision() == playbook::kRemoveTempNode && !failure.needs_acceptance() &&
        failure.error.code == base::ErrorCode::refused &&
        platform::uses_pod_template(run_.context.plan))
      failure.progress = Progress::pending;
    return done;
  }
}

StepResult Provisions::converge(const Step& next, const std::stop_token& stop) {
  return close_gaps({.next = &next}, stop);
}

base::Result<void> Provisions::converge(const Occasion& occasion) {
  const auto done = close_gaps(occasion, run_.options.immediate);
  return done ? base::Result<void>() : done.failure().error;
}

// Replicas matter only to a gate, and one precedes every stop.
bool Provisions::has_new_gap(const Step& step) const {
  const auto gaps = find_gaps(run_.context, run_.state(), {.next = &step});
  return std::ranges::any_of(gaps, [&](const Step& gap) {
    return gap.provides() && !open_gaps_.contains(gap.id) && (step.gate || !gap.is_of_member());
  });
}

std::string Provisions::added_server() const {
  const auto& temp = run_.context.plan.temp_node;
  return temp && run_.state().has_temp_node() ? temp->node.name : "";
}

void add_provisions(actions::Context& context, const RunState& state) {
  context.temp_node_expected = state.has_temp_node();
  context.scaled = state.scaled;
  context.restored_at = state.restored_at;
}

void add_provisions(gates::GateRequest& request, const RunState& state) {
  const auto& type = request.step.type();
  request.temp_node_expected =
      state.has_temp_node() && !type.removes_temp_node() && !type.maintains_host;
}

bool has_no_planned_access(const RunnerContext& context, const RunState& state) {
  return context.poller.system() == nullptr &&
         std::ranges::any_of(state.steps.list, playbook::is_access_only);
}

}  // namespace run
