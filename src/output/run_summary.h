// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/progress_state.h"
#include "run/recovery_options.h"

#include <string>
#include <vector>

// The summary printed when a run stops. Text is wrapped to the terminal width, except for commands
// and paths. No I/O.
namespace output {

// Summarizes the run, starting with any impact on applications. `ending` comes from the last event
// in `progress`.
//
//   ✓ nats3 24s   ✓ nats2 18s   ✓ nats1 22s
//   prod runs 2.10.27 (was 2.9.10), 1m18s
//   6 of 6 applications reconnected (8 of 8 instances); 3 of 3 streams are complete
std::string summary_text(const ProgressState& progress,
                         const run::Ending& ending,
                         const Terminal& terminal);

// Returns the summary line that reports how many applications reconnected and how many streams were
// verified, or an empty string if there is nothing to report.
std::string describe_verification(const run::RunState& state, const run::Ending& ending);

// Describes the impact on consumers: "longest pause of a consumer: 3s (APP/ORDERS/DUR); 2 stalled
// clients reconnected". Consumers that are still stalled come first. Pauses shorter than a second
// are omitted.
std::string describe_consumer_impact(const run::ConsumerReport& consumers);

// Returns, for example, "R1 and R2 streams were offline for up to 2s"; empty if none was.
std::string describe_outage(const cluster::Outages& outages);

// Returns a sentence for each kind of unexpected exit of each server, with the log line of the last
// crash: "During the run, B crashed (SIGKILL) on 2.14.5 (3 times)."
std::vector<std::string> describe_exits(const run::RunState& state);

// Returns the report location, followed by the recovery options.
//
//   report  ~/.local/state/natsctl/runs/20261123-082216-prod-5c0f1e/report.html
//   To continue once fixed:  natsctl resume 20261123-082216-prod-5c0f1e
std::string next_steps_text(const run::RunState& state,
                            const std::string& report,
                            const Terminal& terminal);

// Formats the commands that the operator can run next, each labeled with its purpose.
std::string recovery_options_text(const run::RunState& state, const Terminal& terminal);

// Returns the tasks that the run leaves to the operator, word-wrapped except for commands.
std::string follow_ups_text(const run::RunState& state, int width);

// Formats each command after its purpose. Commands are never wrapped, so that they can be copied.
std::string commands_text(const std::vector<run::RecoveryOption>& options,
                          const Terminal& terminal);

}  // namespace output
