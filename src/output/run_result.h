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
  StepStatus end = StepStatus::not_started;
  bool recovery = false;     // the step belongs to a recovery
  bool was_skipped = false;  // the step was already applied
  base::WallTime started_at = {};
  base::nanoseconds took{};
  std::string reason = {};  // the error, or what the step was last waiting for
  std::vector<run::GateCondition> conditions = {};  // results of a pending or failed health gate
};

struct RunResult {
  run::RunState state;
  std::vector<StepResult> steps;  // in order of execution, followed by those not executed
  base::nanoseconds took{};       // from the first event to the last, including pauses

  // Updates the result from a journal event. Only executed steps are added to `steps`; see
  // steps_not_started() for the rest.
  void apply(const run::Event& event);

  std::vector<StepResult> steps_not_started() const;
};

RunResult make_run_result(const std::vector<run::Event>& events);

std::string step_status_name(StepStatus end);  // "succeeded", "failed" ...

// Describes how the run ended, for example "step-failed (exit code 5)". If the journal has no final
// event, returns "running, or natsctl was killed".
std::string describe_result(const run::RunState& state);

// Returns the finding's severity label: "error", "risk" or "note", or "accepted" for a risk that
// was accepted for this run.
std::string severity_in_run(const findings::Finding& finding, const run::RunState& state);

}  // namespace output
