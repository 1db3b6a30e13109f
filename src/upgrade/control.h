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
  bool yes = false;      // of a rollback: do not ask
  bool dry_run = false;  // of a rollback: only check it
};

// Continues a run that was paused, halted, interrupted or killed. If the run is live and waits for
// an approval, this gives it.
int resume_run(const Settings& settings, const ControlOptions& options);

// Sends the request to the natsctl process that executes the run. If there is none, this process
// executes the request. A rollback is checked and confirmed first.
int send_or_execute(const Settings& settings,
                    const ControlOptions& options,
                    run::ControlRequest request);

}  // namespace upgrade
