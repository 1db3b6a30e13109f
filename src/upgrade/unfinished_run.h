// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/leases.h"
#include "upgrade/execute_run.h"

#include <string>

// Handles an unfinished run that is recorded in the cluster (run/run_record.h). A new run takes it
// over, skips the completed work, and cleans up what it left behind.
namespace upgrade {

// Returns lease options that identify this process as the owner.
run::LeaseOptions lease_options(const std::string& run, bool take_over);

// Reads the lease and the run record from the cluster. Ignores unreachable hosts, which the
// preflight checks report.
run::Leases::Status read_unfinished_run(Session& session, bool take_over = false);

// Brings up the server that the unfinished run was restarting, because the preflight checks need
// all members. First waits for the platform, which usually completes the restart on its own.
// Returns 0 to continue, or an exit code.
int complete_last_restart(Session& session,
                          const run::RunRecord& record,
                          bool yes,
                          const RunOptions& options);

struct Succession {
  std::optional<run::RunRecord> taken_over = {};
  std::optional<run::RunRecord> left_paused = {};
};

// Decides whether a new run of `playbook` takes over the recorded run or leaves it paused. No I/O.
Succession succession_of(const std::optional<run::RunRecord>& record,
                         const playbook::Playbook& playbook);

// Returns what the recorded run left behind: restarted nodes, the node in progress, and added
// replicas. No I/O.
plan::LeftOver left_over_of(const run::RunRecord& record,
                            const playbook::Playbook& playbook,
                            const plan::ClusterView& view);

// Returns the risks and errors of taking over the recorded run with this plan. No I/O.
findings::Findings check_take_over(const run::Leases::Status& status,
                                   const plan::Plan& plan,
                                   const playbook::Playbook& playbook);

// Describes the unfinished run for `natsctl status`, or returns an empty string if there is none.
// No I/O.
std::string describe_unfinished_run(const run::Leases::Status& status);

// Waits up to a minute for the server to become healthy. The preflight checks report any remaining
// problem.
void wait_until_healthy(const Session& session, const std::string& node);

}  // namespace upgrade
