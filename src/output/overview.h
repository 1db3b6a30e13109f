// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/diagnosis.h"
#include "cluster/sample.h"
#include "output/terminal.h"
#include "plan/plan.h"
#include "playbook/preview.h"
#include "run/run_state.h"

#include <string>
#include <vector>

// The overview shown above the confirmation prompt, which summarizes what is about to happen. No
// I/O.
//
//   prod  2.9.10 → 2.10.27   3 servers, 6 clients, 3 streams, about 1m15s
//     order    nats3, nats2, nats1 (meta leader)
//     during   a temporary node joins on h1; APP/LOGS is scaled to R3
//     hosts    apt installs nats-server 2.10.27-1
namespace output {

// Additional details for the overview shown before the confirmation prompt. They cannot be derived
// from the run's steps.
struct RunDetails {
  std::vector<std::string> releases;     // target versions of this run and of later hops
  std::string omitted_hops;              // describes skipped intermediate versions
  base::nanoseconds pauses{};            // total wait between hops
  std::vector<std::string> kept_online;  // streams and consumers that are scaled up
  std::vector<std::string> offline;      // those with a short outage instead
  std::vector<std::string> host_changes;
  std::optional<run::RunRecord> predecessor = {};  // unfinished run that this run takes over
  std::string caution = {};  // something that the operator should check, because natsctl cannot
};

std::string overview_of_run(const plan::Plan& plan,
                            const playbook::Preview& preview,
                            const cluster::Snapshot& now,
                            const RunDetails& details,
                            const Terminal& terminal);

// For `natsctl check` without a target, which previews no run.
std::string overview_of_cluster(const plan::Plan& plan,
                                const cluster::Snapshot& now,
                                const Terminal& terminal);

// Returns a row that can follow any overview, or an empty string if `text` is empty.
std::string overview_row(std::string_view label, const std::string& text, const Terminal& terminal);

// Returns the row that follows any overview if the run will wait for approval.
std::string overview_of_approval(run::Approve approve,
                                 const playbook::Steps& steps,
                                 const Terminal& terminal);

// `plan` selects all servers that the command restarts, including the faulty one.
std::string overview_of_recovery_restart(const plan::Plan& plan,
                                         const cluster::Snapshot& now,
                                         const cluster::Diagnosis& fault,
                                         const Terminal& terminal);

struct RepairDetails {
  findings::Findings streams;      // a note for each stream to repair
  std::vector<std::string> peers;  // peers to remove
  std::string backup;              // where the streams are backed up
  std::optional<run::RunRecord> predecessor = {};
  std::optional<run::RunRecord> paused_run = {};
};

std::string overview_of_repair(const plan::Plan& plan,
                               const playbook::Preview& preview,
                               const cluster::Snapshot& now,
                               const RepairDetails& details,
                               const Terminal& terminal);

struct ReplacementDetails {
  std::vector<std::string> streams;  // streams to move
  std::optional<run::RunRecord> predecessor = {};
};

std::string overview_of_replacement(const plan::Plan& plan,
                                    const playbook::Preview& preview,
                                    const cluster::Snapshot& now,
                                    const ReplacementDetails& details,
                                    const Terminal& terminal);

struct ReloadDetails {
  std::vector<std::string> changes;  // "max_payload: 1048576 → 2097152"
  std::vector<std::string> edited;   // files whose previous content is unknown
  std::vector<std::string> restart_reasons;
  std::vector<std::string> caveats;
  std::vector<std::string> replaced;  // files to replace
  std::vector<std::string> kept_online;
  std::vector<std::string> offline;
  std::optional<run::RunRecord> predecessor = {};
};

std::string config_changes_text(const std::vector<std::string>& changes, const Terminal& terminal);

std::string overview_of_reload(const plan::Plan& plan,
                               const playbook::Preview& preview,
                               const cluster::Snapshot& now,
                               const ReloadDetails& details,
                               const Terminal& terminal);

std::string overview_of_rollback(const plan::Plan& plan,
                                 const run::RunState& state,
                                 const cluster::Snapshot& now,
                                 const Terminal& terminal);

// Returns the plan's cluster names, such as "hub, leaf", or an empty string if they are unnamed.
std::string name_clusters(const plan::Plan& plan);

// Says where the servers without a server_name are, since only the plan knows their names: "A is
// h1:4222, B is h2:4222". Returns an empty string if all servers have a name.
std::string describe_unnamed_servers(const plan::Plan& plan, const cluster::Snapshot& now);

// Describes the changes that an unfinished run still has to undo, listing every stream. Returns an
// empty string if there are none.
std::string describe_undo(const run::RunRecord& record);

// Returns the running versions that differ from the plan's target version: "2.9.10".
std::string other_releases(const plan::Plan& plan, const cluster::Snapshot& now);

// Returns whether any server in the plan is running a newer version than the target.
bool is_downgrade(const plan::Plan& plan, const cluster::Snapshot& now);

}  // namespace output
