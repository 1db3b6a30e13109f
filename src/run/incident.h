// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/execution.h"
#include "run/failure_policy.h"

namespace run {

enum class MayWait { no, yes };

// Collects the evidence about the step that has just failed, from the step itself and from a new
// diagnosis of the servers. Logs and returns the response of the failure policy. Changes nothing.
// Fails only with journal errors.
base::Result<Response> decide_response(Execution& run,
                                       const playbook::Step& step,
                                       const base::Error& failure,
                                       MayWait may_wait = MayWait::no);

// Returns why natsctl has lost sight of the cluster during the step, or an empty string. That is no
// evidence of impact (invariant I23).
std::string find_lost_tunnel(const Execution& run, const playbook::Step& step);

// Describes a change to a deployment that somebody else has made, or returns an empty string.
std::string find_external_change(const Execution& run);

// Returns the reason for pausing after `failure`: Reason::no_progress if natsctl has only stopped
// waiting for a starting server, and Reason::step_failed otherwise.
Reason reason_to_pause(const Execution& run, const base::Error& failure);

}  // namespace run
