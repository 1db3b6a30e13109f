// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/summary.h"

#include <string>
#include <vector>

namespace output {

// The step-by-step result of a run, from which all reports are built. No I/O.
enum class StepStatus { done, already_applied, failed, incomplete, not_started };

struct StepResult {
  std::string id = {};
  std::string node = {};
  std::string action = {};
  std::string gate = {};
  std::string run = {};      // the ID of its hop
  std::string release = {};  // of that hop
  StepStatus end = StepStatus::not_started;
  bool recovery = false;     // the step belongs to a recovery
  bool was_skipped = false;  // the step was already applied
  base::WallTime started_at = {};
  base::nanoseconds took{};
  std::string reason = {};  // the error, or what the step was last waiting for
  std::vector<run::GateCondition> conditions = {};  // results of a pending or failed health gate
  bool is_open = false;                          // the attempt has begun, and nothing has ended it
  int attempts = 1;                              // see RunResult::whole_steps()
  std::vector<std::string> earlier_errors = {};  // of those attempts

  bool has_not_succeeded() const {
    return end == StepStatus::failed || end == StepStatus::incomplete;
  }
};

struct RunResult {
  run::RunState state;
  std::vector<StepResult> steps;  // each attempt at a step, in order of execution
  base::nanoseconds took{};       // from the first event to the last, including pauses

  void apply(const run::Event& event);

  // Returns the steps in order of execution, followed by those of the current hop that have not
  // started. A step that was repeated until it succeeded is listed once, with its last result and the
  // duration of all attempts.
  std::vector<StepResult> whole_steps() const;

  // Returns the step's ID, after the release of its hop if there are several: "2.11.17/A/verify".
  std::string name_of(const StepResult& step) const;
};

RunResult make_run_result(const std::vector<run::Event>& events);

// Return whether the time before the event belongs to the step in progress, if any, and whether that
// attempt is over afterwards. A new process does not continue the attempt of one that was killed.
bool extends_attempt(const run::Event& event);
bool ends_attempt(const run::Event& event);

std::string step_status_name(StepStatus end);              // "succeeded", "failed" ...
std::string describe_step_result(const StepResult& step);  // "succeeded in attempt 2"

// Describes how the run ended, for example "step-failed (exit code 5)". If the journal has no final
// event, returns "running, or natsctl was killed".
std::string describe_result(const run::RunState& state);

// Returns the finding's severity label: "error", "risk" or "note", or "accepted" for a risk that
// was accepted for this run.
std::string severity_in_run(const findings::Finding& finding, const run::Summary& summary);

}  // namespace output
