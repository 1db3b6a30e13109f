// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/incident_handler.h"

namespace run {

// Prepares a paused, interrupted or killed run for its remaining steps: completes what was in
// progress, and restores effects of completed steps that are gone.
class Resumption {
 public:
  Resumption(Execution& run, Recovery& recovery, IncidentHandler& incidents)
      : run_(run), recovery_(recovery), incidents_(incidents) {}

  // Returns nothing if the remaining steps can be executed.
  base::Result<EarlyOutcome> prepare();

 private:
  base::Result<EarlyOutcome> complete_recovery();
  base::Result<EarlyOutcome> restart_node_upgrade();
  base::Result<EarlyOutcome> restart_stopped_nodes();

  Execution& run_;
  Recovery& recovery_;
  IncidentHandler& incidents_;
};

}  // namespace run
