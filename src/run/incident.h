// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/execution.h"
#include "run/failure_policy.h"

namespace run {

// The attempt at a step that has failed.
enum class Attempt {
  first,
  last,    // the step must not be repeated
  stored,  // by a natsctl that was killed before it had carried out its response
};

struct Decision {
  actions::Failure failure;  // the step's own, or the crash of which that is a symptom
  Incident incident;
  Response response = Response::pause;
};

// Returns whether the target has failed its test before any member's turn. Such a run ends instead of
// pausing, because there is nothing to resume.
bool is_target_rejected(const RunState& state, const actions::Failure& failure);

// Adds a new diagnosis of the servers to the failure of a step. Logs and returns the response of the
// failure policy. Changes nothing. Fails only with journal errors.
base::Result<Decision> decide_response(Execution& run,
                                       const playbook::Step& step,
                                       actions::Failure failure,
                                       Attempt attempt);

// Returns why natsctl has lost sight of the cluster during the step, or an empty string. That is no
// evidence of impact (invariant I23).
std::string find_lost_tunnel(const Execution& run, const playbook::Step& step);

// Describes a change to a deployment that somebody else has made, or returns an empty string.
std::string find_external_change(const Execution& run);

// Returns Reason::no_progress if natsctl has only stopped waiting for a starting server,
// Reason::clients_missing for that evidence, and Reason::step_failed otherwise.
Reason reason_to_pause(const Execution& run, const actions::Failure& failure);

}  // namespace run
