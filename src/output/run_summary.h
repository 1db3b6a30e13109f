// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/progress_state.h"
#include "run/summary.h"

#include <string>
#include <vector>

// The summary printed when a run stops. Text is wrapped to the terminal width, except for commands
// and paths. No I/O.
namespace output {

// Lays out the summary of a run that has stopped, without its details and commands.
//
//   ✓ nats3 24s   ✓ nats2 18s   ✓ nats1 22s
//   prod runs 2.10.27 (was 2.9.10), 1m18s
//   6 of 6 applications reconnected (8 of 8 instances); 3 of 3 streams are complete
std::string summary_text(const ProgressState& progress, const Terminal& terminal);

// Marks the end of a hop that others follow. The summary of the path has everything else, including
// why a hop has not succeeded.
std::string hop_text(const ProgressState& progress, const Terminal& terminal);

// Returns the tasks that the run leaves to the operator, word-wrapped except for commands.
std::string follow_ups_text(const run::Summary& summary, int width);

// Formats each command after its purpose. Commands are never wrapped, so that they can be copied.
std::string commands_text(const std::vector<run::RecoveryOption>& options,
                          const Terminal& terminal);

}  // namespace output
