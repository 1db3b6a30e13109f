// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/session.h"
#include "run/run_state.h"

#include <optional>
#include <string>

// Looks up the previous upgrade of a plan's servers, so that a repeated command, such as a retried
// CI job, does not turn an earlier failure into a success.
namespace commands {

// Returns whether the run changed the cluster, or succeeded without needing to change anything.
bool has_taken_effect(const run::RunState& state);

// Returns the most recent upgrade run that succeeded or changed any of the plan's servers, or
// nullopt if there is none. Also returns nullopt while another natsctl process is executing that
// run; the caller detects that case when it tries to take the state lock.
std::optional<run::RunState> find_previous_run(const Session& session);

// The same for a plan whose nodes are at `target`.
std::optional<run::RunState> find_previous_run(const run::RunStore& store,
                                               const plan::Plan& plan,
                                               const StoredTarget& target);

// Returns the whole path of the previous run, if that is between two hops and can continue.
std::optional<run::RunState> find_open_path(const Session& session);

// Returns the ID of the latest run on the session's cluster if it can be resumed, or else an empty string.
std::string find_resumable_run(const Session& session);

// Marks a run as finished and taken over by `successor`, so that `natsctl runs` shows the takeover.
base::Result<void> abandon_run(const Session& session,
                               const std::string& run,
                               const std::string& successor);

}  // namespace commands
