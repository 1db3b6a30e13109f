// SPDX-License-Identifier: Apache-2.0
#include "output/run_result.h"

#include <map>

#include <fmt/format.h>

namespace output {

namespace {

// Returns the last entry of the step. A retry after a resume adds another entry.
StepResult* find_last_attempt(std::vector<StepResult>& steps,
                              const std::string& run,
                              const std::string& id) {
  for (auto at = steps.rbegin(); at != steps.rend() && at->run == run; ++at) {
    if (at->id == id) return &*at;
  }
  return nullptr;
}

StepResult make_step_result(const run::Event& event, const run::RunState& state) {
  StepResult result{.id = event.step,
                    .node = event.node,
                    .run = state.run,
                    .release = state.release,
                    .end = StepStatus::incomplete,
                    .started_at = event.time,
                    .is_open = true};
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

// An attempt lasts until its result, or else until the last sign of life of its process.
void extend_open_attempt(std::vector<StepResult>& steps, const run::Event& event) {
  if (steps.empty() || !steps.back().is_open) return;
  auto& step = steps.back();
  if (extends_attempt(event)) step.took = event.time - step.started_at;
  step.is_open = !ends_attempt(event) && !event.is<run::StepStarted>();
}

void apply_event(RunResult& result, const run::Event& event) {
  extend_open_attempt(result.steps, event);
  if (event.is<run::StepStarted>()) result.steps.push_back(make_step_result(event, result.state));

  auto* step =
      event.step.empty() ? nullptr : find_last_attempt(result.steps, result.state.run, event.step);
  // Approval and hold events refer to the next step, so they must not update an earlier attempt.
  if (step == nullptr || event.is<run::ApprovalRequested>() || event.is<run::HoldStarted>()) return;
  step->reason = event.is<run::StepStarted>() ? "" : event.text;
  if (const auto* waiting = event.as<run::StepWaiting>()) step->conditions = waiting->conditions;
  if (event.is<run::StepFinished>()) step->conditions.clear();
  if (event.is<run::StepSkipped>()) step->was_skipped = true;
  if (event.is<run::StepFailed>()) step->end = StepStatus::failed;
  if (event.is<run::StepFinished>())
    step->end = step->was_skipped ? StepStatus::already_applied : StepStatus::done;
}

void add_attempt(StepResult& step, StepResult attempt) {
  attempt.took += step.took;
  attempt.attempts = step.attempts + 1;
  attempt.earlier_errors = std::move(step.earlier_errors);
  if (step.end == StepStatus::failed) attempt.earlier_errors.push_back(step.reason);
  step = std::move(attempt);
}

}  // namespace

void RunResult::apply(const run::Event& event) {
  run::apply(state, event);
  apply_event(*this, event);
  took = state.ended - run::start_of(state);
}

std::vector<StepResult> RunResult::whole_steps() const {
  std::vector<StepResult> whole;
  std::map<std::pair<std::string, std::string>, std::size_t> latest;  // by release and ID
  for (const auto& attempt : steps) {
    const auto [at, is_new] = latest.try_emplace({attempt.release, attempt.id}, whole.size());
    if (!is_new && whole[at->second].has_not_succeeded()) {
      add_attempt(whole[at->second], attempt);
    } else {
      at->second = whole.size();
      whole.push_back(attempt);
    }
  }
  for (const auto* step : state.remaining_steps()) {
    if (latest.contains({state.release, step->id})) continue;
    whole.push_back({.id = step->id,
                     .node = step->node,
                     .action = step->action,
                     .gate = step->gate ? step->gate->name : "",
                     .run = state.run,
                     .release = state.release});
  }
  return whole;
}

std::string RunResult::name_of(const StepResult& step) const {
  return run::has_several_hops(state) ? step.release + "/" + step.id : step.id;
}

RunResult make_run_result(const std::vector<run::Event>& events) {
  RunResult result;
  for (const auto& event : events)
    result.apply(event);
  return result;
}

bool extends_attempt(const run::Event& event) {
  return !event.is<run::RunResumed>() && !event.is<run::RequestReceived>();
}

bool ends_attempt(const run::Event& event) {
  return event.is<run::StepFinished>() || event.is<run::StepFailed>() ||
         event.ending() != nullptr || !extends_attempt(event);
}

std::string describe_step_result(const StepResult& step) {
  const auto result = step_status_name(step.end);
  return step.attempts > 1 ? fmt::format("{} in attempt {}", result, step.attempts) : result;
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
  const auto result = run::result_of(state);
  if (!result) return "running, or natsctl was killed";
  return fmt::format("{} (exit code {})", id_of(*result), exit_code_of(*result));
}

std::string severity_in_run(const findings::Finding& finding, const run::Summary& summary) {
  const bool is_accepted =
      finding.severity == findings::Severity::risk && !blocks(finding, summary.accepted);
  return is_accepted ? "accepted" : name_of(finding.severity);
}

}  // namespace output
