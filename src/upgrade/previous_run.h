// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/run_state.h"
#include "upgrade/session.h"

#include <optional>
#include <string>

// Looks up the previous upgrade of a plan's servers, so that a repeated command, such as a retried
// CI job, does not turn an earlier failure into a success.
namespace upgrade {

// Returns whether the run has changed the cluster, or has succeeded without a change.
bool has_taken_effect(const run::RunState& state);

// Returns the last upgrade of these servers that took effect. Returns nullopt while another natsctl
// process is executing a run; the state lock reports that case.
std::optional<run::RunState> find_previous_run(const run::RunStore& store, const plan::Plan& plan);

// Marks a run as finished and taken over by `successor`, so that `natsctl runs` shows the takeover.
base::Result<void> abandon_run(const Session& session,
                               const std::string& run,
                               const std::string& successor);

}  // namespace upgrade
