// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/execute_run.h"
#include "run/leases.h"

#include <string>

// Support for taking over a run that was left unfinished. A new run reads the progress that the old
// run stored in the cluster (run/run_record.h), skips the completed work, and cleans up after the
// old run.
namespace commands {

// Returns lease options that identify this process as the owner.
run::LeaseOptions lease_options(const std::string& run, bool take_over);

// Fetches the current holder of the lease (the cluster-wide lock) and the saved progress of any
// unfinished run. Unreachable hosts are ignored here, because the preflight checks report them.
run::Leases::Status read_unfinished_run(Session& session, bool take_over = false);

// If an earlier run was interrupted while restarting a server, brings that server back up, because
// the preflight checks need every server. Waits for any restart in progress, then starts the server
// if it is still down, prompting first unless `yes` is true. Returns 0 on success, or the exit code
// to fail with.
int complete_last_restart(Session& session,
                          const run::RunRecord& record,
                          bool yes,
                          const RunOptions& options);

struct TakeoverDecision {
  std::optional<run::RunRecord> taken_over = {};
  std::optional<run::RunRecord> left_paused = {};
};

// Decides whether a new run of `playbook` takes over the unfinished run described by `record`, or
// leaves that run paused. No I/O.
TakeoverDecision decide_takeover(const std::optional<run::RunRecord>& record,
                                 const playbook::Playbook& playbook);

// Returns how far the unfinished run in `record` got: which servers it restarted, which server it
// was working on, and whether it added stream replicas. No I/O.
plan::LeftOver left_over_of(const run::RunRecord& record,
                            const playbook::Playbook& playbook,
                            const plan::ClusterView& view);

// Checks whether a new run with this plan can safely take over the unfinished run in `status`, and
// returns any risks and errors. No I/O.
findings::Findings check_take_over(const run::Leases::Status& status,
                                   const plan::Plan& plan,
                                   const playbook::Playbook& playbook);

// Describes the unfinished run for `natsctl status`, or returns an empty string if there is none.
// No I/O.
std::string describe_unfinished_run(const run::Leases::Status& status);

// Returns the command that finishes an unfinished rollback of a version from any machine, or nothing
// if there is no such rollback or a process is executing it. No I/O.
std::vector<cluster::RemedyCommand> rollback_commands(const run::Leases::Status& status);

// Returns whether the run is of a built-in playbook that another machine can repeat from the version
// alone.
bool changes_version(const run::RunRecord& record);

}  // namespace commands
