// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/run_state.h"

#include <string>
#include <vector>

// What the operator can do after a run has stopped (I25), and where the run has left the servers.
// Pure.
namespace run {

struct WayOut {
  std::string purpose;  // "To continue"
  std::string command;  // for a shell: "natsctl resume 20261123-082216-demo-5c0f1e"
};

// Returns the commands that lead on, without those that natsctl would refuse. A run that has
// succeeded has none. A run without an ending counts as killed.
std::vector<WayOut> ways_out(const RunState& state);

// Returns the natsctl command with these arguments, for a shell. `state_dir` is empty for the
// default directory.
std::string command_line(const std::string& state_dir, std::vector<std::string> arguments);

// Returns "A, B are on 2.10.29. D is on 2.10.27.", according to the journal. It says "Nothing was
// changed" only if no step has ever begun a change.
std::string describe_servers(const RunState& state);

// Returns the open question of a live run with the command that answers it, or why the run is held.
// Empty: it does not wait for either.
std::string describe_wait(const RunState& state);

// Returns the arguments of `natsctl repair` for the cluster of another command; empty: unknown.
std::vector<std::string> arguments_of_repair(std::vector<std::string> arguments);

}  // namespace run
