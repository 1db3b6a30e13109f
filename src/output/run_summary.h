// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/progress_state.h"

#include <string>

// The last lines of a run that has stopped. They fit the terminal's width, except for commands and
// paths. Pure.
namespace output {

// Returns what happened. `ending` is that of the last event in `progress`. Its harm comes first.
//
//   ✓ nats3 24s   ✓ nats2 18s   ✓ nats1 22s
//   prod runs 2.10.27 (was 2.9.10), 1m18s
//   6 of 6 applications are back, with 8 of 8 instances; 3 of 3 streams are complete
std::string summary_text(const ProgressState& progress,
                         const run::Ending& ending,
                         const Terminal& terminal);

// Returns the last line of that example; empty if the run had neither applications nor streams.
std::string what_was_verified(const run::RunState& state, const run::Ending& ending);

// Returns "longest pause of a reader: 3s (APP/ORDERS/DUR); 2 stalled clients reconnected". Readers that are
// still stalled come first. Empty if no reader has paused for a second.
std::string what_readers_noticed(const run::ReaderReport& readers);

// Returns where the report is, and the commands that lead on.
//
//   report  ~/.local/state/natsctl/runs/20261123-082216-prod-5c0f1e/report.html
//   To continue after a repair:  natsctl resume 20261123-082216-prod-5c0f1e
std::string next_steps_text(const run::RunState& state,
                            const std::string& report,
                            const Terminal& terminal);

// Returns only the commands.
std::string ways_out_text(const run::RunState& state, const Terminal& terminal);

}  // namespace output
