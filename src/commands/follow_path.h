// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/hop.h"

#include <string>

// Leads an upgrade from one hop of its path (run/path.h) to the next.
namespace commands {

// Runs the first hop of this command. If an earlier one has left a path to the same version between
// two hops, that is its next hop. Any other change ends such a path. Never returns a PathStop.
Hop run_first_hop(Session& session, PromptOptions prompt, RunOptions options);

// Returns whether the run is between two hops and can continue: it has reached an intermediate version,
// has not been aborted, and no later run has changed the same servers.
bool has_next_hop(const Settings& settings, const run::RunState& state);

// Continues an upgrade after the run `last`, with one hop for each remaining version, without
// prompting again. The preflight checks are repeated before each hop, and a new risk stops the
// upgrade. Returns the exit code.
int follow_path(const Settings& settings, RunSummary last, RunOptions options);

// Like follow_path(), for a run that has_next_hop() and that no process is executing.
int resume_path(const Settings& settings, const std::string& run, const RunOptions& options);

}  // namespace commands
