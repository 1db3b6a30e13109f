// SPDX-License-Identifier: Apache-2.0
#include "output/run_result.h"

#include <set>

#include <fmt/format.h>

namespace output {

namespace {

// Returns the last entry of the step. A retry after a resume adds another entry.
StepResult* find_last_attempt(std::vector<StepResult>& steps, const std::string& id) {
  for (auto at = steps.rbegin(); at != steps.rend(); ++at) {
    if (at->id == id) return &*at;
  }
  return nullptr;
}

StepResult make_step_result(const run::Event& event, const run::RunState& state) {
  StepResult result{.id = event.step,
                    .node = event.node,
                    .end = StepStatus::incomplete,
                    .started_at = event.time};
  const auto* step = state.find(event.step);
  result.recovery = step == nullptr;
  if (step != nullptr) {
    result.action = step->action;
    if (step->gate) result.gate = step->gate->name;
  } else {
    result.action = event.step.substr(event.step.rfind('/') + 1);
  }
  return result;
}

void apply_event(RunResult& result, const run::Event& event) {
  if (event.is<run::StepStarted>()) result.steps.push_back(make_step_result(event, result.state));

  auto* step = event.step.empty() ? nullptr : find_last_attempt(result.steps, event.step);
  // Approval and hold events refer to the next step, so they must not update an earlier attempt.
  if (step == nullptr || event.is<run::ApprovalRequested>() || event.is<run::HoldStarted>()) return;
  step->took = event.time - step->started_at;
  step->reason = event.is<run::StepStarted>() ? "" : event.text;
  if (const auto* waiting = event.as<run::StepWaiting>()) step->conditions = waiting->conditions;
  if (event.is<run::StepFinished>()) step->conditions.clear();
  if (event.is<run::StepSkipped>()) step->was_skipped = true;
  if (event.is<run::StepFailed>()) step->end = StepStatus::failed;
  if (event.is<run::StepFinished>())
    step->end = step->was_skipped ? StepStatus::already_applied : StepStatus::done;
}

}  // namespace

void RunResult::apply(const run::Event& event) {
  run::apply(state, event);
  apply_event(*this, event);
  took = state.ended - state.started;
}

std::vector<StepResult> RunResult::steps_not_started() const {
  std::set<std::string> started;
  for (const auto& step : steps)
    started.insert(step.id);
  std::vector<StepResult> left;
  for (const auto* step : state.remaining_steps()) {
    if (started.contains(step->id)) continue;
    left.push_back({.id = step->id,
                    .node = step->node,
                    .action = step->action,
                    .gate = step->gate ? step->gate->name : ""});
  }
  return left;
}

RunResult make_run_result(const std::vector<run::Event>& events) {
  RunResult result;
  for (const auto& event : events)
    result.apply(event);
  for (auto& step : result.steps_not_started())
    result.steps.push_back(std::move(step));
  return result;
}

std::string step_status_name(StepStatus end) {
  switch (end) {
    case StepStatus::done:
      return "succeeded";
    case StepStatus::already_applied:
      return "already applied";
    case StepStatus::failed:
      return "failed";
    case StepStatus::incomplete:
      return "incomplete";
    case StepStatus::not_started:
      return "not started";
  }
  return {};
}

std::string describe_result(const run::RunState& state) {
  if (!state.reason) return "running, or natsctl was killed";
  return fmt::format("{} (exit code {})", id_of(*state.reason), exit_code_of(*state.reason));
}

std::string severity_in_run(const findings::Finding& finding, const run::RunState& state) {
  const bool is_accepted =
      finding.severity == findings::Severity::risk && !blocks(finding, state.accepted);
  return is_accepted ? "accepted" : name_of(finding.severity);
}

}  // namespace output
