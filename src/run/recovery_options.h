// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/run_state.h"

#include <string>
#include <vector>

// Describes the operator's recovery options after a run has stopped (invariant I25), and the state in which
// the run left the servers. No I/O.
namespace run {

struct RecoveryOption {
  std::string purpose;  // "To continue"
  std::string command;  // shell command: "natsctl resume 20261123-082216-demo-5c0f1e"
};

enum class Rollback {
  not_applicable,  // the run changes no version, or another run has taken it over
  nothing_to_undo,
  blocked,
  after_repair,
  possible,  // with RollbackObstacles::risks
};

// Decides whether the run can be rolled back, for the failure policy, `rollback` and the summary.
Rollback assess_rollback(const RunState& state, const RollbackObstacles& obstacles);

// Returns the commands that the operator can run next, omitting any that natsctl would refuse.
// A successful run only has those of its remedies. A run without a final event is treated as killed.
std::vector<RecoveryOption> recovery_options(const RunState& state);

// Returns a shell-quoted natsctl command line. `state_dir` is empty for the default directory.
std::string command_line(const std::string& state_dir, std::vector<std::string> arguments);

// Completes each command with the arguments that name the cluster. Returns none without those.
std::vector<RecoveryOption> remedy_options(const std::vector<cluster::RemedyCommand>& commands,
                                           const std::vector<std::string>& cluster_arguments,
                                           const std::string& state_dir);

cluster::RemedyCommand repair_command();

// Summarizes the server versions according to the journal: "A, B are on 2.10.29. D is on 2.10.27."
// Returns "Nothing was changed." only if no step ever started a change.
std::string describe_servers(const RunState& state);

// Names the servers that a rollback leaves on the new version because they ran it before this run,
// and explains how to revert them. Returns an empty string if there are none.
std::string describe_servers_not_rolled_back(const RunState& state);

// Describes why an active run is waiting. If approval is pending, includes the command that grants
// it. If --hold-while has put the run on hold, includes the reason. Otherwise returns an empty
// string.
std::string describe_wait(const RunState& state);

// Returns `arguments` without the given options. Those in `valued` are removed with their values.
std::vector<std::string> without_options(std::vector<std::string> arguments,
                                         const std::vector<std::string>& flags,
                                         const std::vector<std::string>& valued);

}  // namespace run
