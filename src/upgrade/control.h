// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/execute_run.h"
#include "upgrade/settings.h"

#include <string>

// Controls an existing run. The functions print their errors and return the exit code.
namespace upgrade {

struct ControlOptions {
  std::string run;
  RunOptions run_options;
  bool yes = false;      // rollback only: skip the confirmation prompt
  bool dry_run = false;  // rollback only: run the checks and stop
};

// Resumes a run that was paused, halted, interrupted or killed. If the run is active and waiting
// for approval, approves it.
int resume_run(const Settings& settings, const ControlOptions& options);

// Sends the request to the natsctl process that is executing the run, or executes the request
// directly if there is no such process. A rollback is checked and confirmed first.
int send_or_execute(const Settings& settings,
                    const ControlOptions& options,
                    run::ControlRequest request);

}  // namespace upgrade
