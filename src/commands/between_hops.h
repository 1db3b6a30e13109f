// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/execute_run.h"

#include <optional>
#include <string>
#include <vector>

// Leads a run through the time between two hops (run/path.h), in which no runner exists. It journals
// and shows what happens there, as a runner's events are. Requires RunOptions::path.
namespace commands {

// Why a path stops between two hops.
struct PathStop {
  run::PathStopped data;
  std::string text;
};

PathStop interrupted_path();  // by a signal

// Of a path whose hop to `target` cannot begin, or could if the operator accepted `risks`.
PathStop refused_hop(const std::string& target,
                     const std::string& cause,
                     std::vector<std::string> risks = {});

// Returns the request, signal or deadline that keeps the next hop from beginning after `wait`.
std::optional<PathStop> find_reason_to_stop(const Settings& settings,
                                            const RunOptions& options,
                                            base::nanoseconds wait = {});

// Takes the lock of the run's path. Fails with ErrorCode::refused if another process holds it.
base::Result<HeldPath> hold_path(const Settings& settings, const std::string& run);

// Records that the path continues to `next`, and waits until the servers are ready for that. `by` is the
// operator who has resumed it, if any. A signal, a request or the deadline stops the wait.
std::optional<PathStop> wait_for_next_hop(Session& next,
                                          const run::RunState& reached,
                                          const std::string& by,
                                          const RunOptions& options);

// Ends the command as a hop does, with a summary, a report and a notification. Returns the exit code.
int stop_path(const Settings& settings, const PathStop& stop, const RunOptions& options);

// Aborts a path that is between two hops, and that no process is executing. Returns the exit code.
int abort_idle_path(const Settings& settings, const std::string& run, RunOptions options);

// Ends the path silently, because the run `successor` has changed its servers.
base::Result<void> supersede_path(const Settings& settings,
                                  const run::RunState& state,
                                  const std::string& successor);

}  // namespace commands
