// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/settings.h"
#include "run/event.h"

#include <string>
#include <vector>

// What a command leaves for the operator whenever a run stops. Each function prints its own errors.
namespace commands {

// Stores the HTML report of the run's whole path, and a copy in `additional_file` unless that is
// empty. Uses `fallback` if the journals cannot be read. Returns whether the report was stored.
bool write_report(const run::RunStore& store,
                  const std::string& run,
                  const std::string& additional_file,
                  const std::vector<run::Event>& fallback);

// Ends the summary in the terminal with the report's path and the commands to run next.
void print_next_steps(const Settings& settings, const run::RunState& state, bool has_report);

}  // namespace commands
