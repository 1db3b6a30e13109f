// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/run_state.h"

#include <filesystem>
#include <string>
#include <vector>

// What the summary of a run says about going back.
namespace run {

// Returns the command that restores each backup of the run, and what is impossible now. No I/O.
std::vector<std::string> describe_way_back(const RunState& state);

// Returns sentences with the commands that restore the streams which `ending` reports as lost or
// damaged, as far as a backup has them.
std::vector<std::string> describe_restores(const std::filesystem::path& state_dir,
                                           const plan::Plan& plan,
                                           const RunState& state,
                                           const Ending& ending);

}  // namespace run
