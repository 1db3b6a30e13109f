// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/execute_run.h"
#include "commands/settings.h"

#include <string>

// Commands that pause, resume, abort or roll back an existing run. Each function prints its own
// errors and returns the exit code.
namespace commands {

struct ControlOptions {
  std::string run;
  RunOptions run_options;
  bool yes = false;  // skip the confirmation prompt of a rollback or a takeover
  std::int64_t change =
      0;                 // rollback of a cluster only: the number of the change; 0 for the last one
  bool dry_run = false;  // rollback only: run the checks and stop
};

// Resumes a run that was paused, halted, interrupted or killed. If the run is active and waiting
// for approval, approves it.
int resume_run(const Settings& settings, const ControlOptions& options);

// Pauses, aborts or rolls back a run. If another natsctl process is executing the run, forwards
// `request` to that process; otherwise carries it out directly. A rollback first requires safety
// checks and the operator's confirmation.
int send_or_execute(const Settings& settings,
                    const ControlOptions& options,
                    run::ControlRequest request);

}  // namespace commands
