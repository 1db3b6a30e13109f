// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/execution.h"
#include "run/failure_policy.h"

namespace run {

enum class MayWait { no, yes };

// Collects the evidence about the step that has just failed, from the step itself and from a new
// poll. Logs and returns the response of the failure policy. Changes nothing.
Response decide_response(Execution& run,
                         const base::Error& failure,
                         MayWait may_wait = MayWait::no);

// Returns the reason for pausing after `failure`: Reason::no_progress if natsctl has only stopped
// waiting for a starting server, and Reason::step_failed otherwise.
Reason reason_to_pause(const Execution& run, const base::Error& failure);

}  // namespace run
