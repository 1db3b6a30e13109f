// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/leases.h"
#include "upgrade/execute_run.h"

#include <string>

// The run that the cluster knows about (run/run_record.h). A new run takes it over: it leaves out what
// is done, and undoes what is left.
namespace upgrade {

// Identifies this process in the leases of the run.
run::LeaseOptions lease_options(const std::string& run, bool take_over);

// Read-only. Hosts that cannot be reached are left to the checks.
run::Leases::Status read_unfinished_run(Session& session, bool take_over = false);

// Brings back the server that the run was restarting, since the checks need all members. It first waits
// for the platform, which usually completes that restart. Returns 0 to go on, otherwise the exit code.
int complete_last_restart(Session& session,
                          const run::RunRecord& record,
                          bool yes,
                          const RunOptions& options);

struct Succession {
  std::optional<run::RunRecord> taken_over = {};
  std::optional<run::RunRecord> left_paused = {};
};

// Returns what a run of the playbook does with the run that the cluster knows about. Pure.
Succession succession_of(const std::optional<run::RunRecord>& record,
                         const playbook::Playbook& playbook);

// Pure.
plan::LeftOver left_over_of(const run::RunRecord& record,
                            const playbook::Playbook& playbook,
                            const plan::ClusterView& view);

// Returns what speaks against a take-over by a run with this plan. Pure.
findings::Findings check_take_over(const run::Leases::Status& status,
                                   const plan::Plan& plan,
                                   const playbook::Playbook& playbook);

// Returns a few sentences for `natsctl status`; empty: there is no such run. Pure.
std::string describe_unfinished_run(const run::Leases::Status& status);

// Waits for a minute at most. Afterwards the checks say what is wrong with the server.
void wait_until_healthy(const Session& session, const std::string& node);

}  // namespace upgrade
