// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/leases.h"
#include "upgrade/session.h"

#include <string>

// The run that the cluster knows about (run/run_record.h). A new run takes it over: it leaves out what
// is done, and undoes what is left.
namespace upgrade {

// Identifies this process in the leases of the run.
run::LeaseOptions lease_options(const std::string& run, bool take_over);

// Read-only. Hosts that cannot be reached are left to the checks.
run::Leases::Status read_unfinished_run(Session& session, bool take_over = false);

// Waits for a limited time until the platform has completed the run's last restart, and the server is
// healthy. Returns false if the server is down and nothing starts it. Read-only.
bool wait_for_last_restart(Session& session, const run::RunRecord& record);

// Waits up to a minute for the elections that follow the requests of an unfinished replacement.
void wait_for_last_moves(Session& session);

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

}  // namespace upgrade
