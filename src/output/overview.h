// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "output/terminal.h"
#include "plan/plan.h"
#include "playbook/preview.h"
#include "run/run_state.h"

#include <string>
#include <vector>

// The first lines of the screen before a confirmation. They say what is about to happen. Pure.
//
//   prod  2.9.10 → 2.10.27   3 servers, 6 clients, 3 streams, about 1m15s
//     order    nats3, nats2, nats1 (meta leader)
//     during   a temporary server joins on h1; APP/LOGS gets three replicas
//     hosts    apt installs nats-server 2.10.27-1
namespace output {

// What the steps of a run do not show.
struct Outlook {
  std::vector<std::string> releases;     // that of this run, then those of the runs that follow it
  std::string omitted_hops;              // see upgrade::ReleasePath
  base::nanoseconds pauses{};            // between the runs
  std::vector<std::string> kept_online;  // the streams and consumers that get replicas
  std::vector<std::string> host_changes;
  std::optional<run::RunRecord> predecessor = {};  // the unfinished run that this one takes over
};

std::string overview_of_run(const plan::Plan& plan,
                            const playbook::Preview& preview,
                            const cluster::Snapshot& now,
                            const Outlook& outlook,
                            const Terminal& terminal);

struct RepairOutlook {
  findings::Findings streams;      // a note for each stream to repair
  std::vector<std::string> peers;  // to remove
  std::string backup;              // where their backups go
  std::optional<run::RunRecord> predecessor = {};
  std::optional<run::RunRecord> paused_run = {};
};

std::string overview_of_repair(const plan::Plan& plan,
                               const playbook::Preview& preview,
                               const cluster::Snapshot& now,
                               const RepairOutlook& outlook,
                               const Terminal& terminal);

struct ReplacementOutlook {
  std::vector<std::string> streams;  // to move
  std::optional<run::RunRecord> predecessor = {};
};

std::string overview_of_replacement(const plan::Plan& plan,
                                    const playbook::Preview& preview,
                                    const cluster::Snapshot& now,
                                    const ReplacementOutlook& outlook,
                                    const Terminal& terminal);

struct ReloadOutlook {
  std::vector<std::string> changes;  // "max_payload: 1048576 → 2097152"
  std::vector<std::string> edited;   // the files whose previous content natsctl does not know
  std::vector<std::string> restart_reasons;
  std::vector<std::string> caveats;
  std::vector<std::string> replaced;  // files
  std::vector<std::string> kept_online;
  std::optional<run::RunRecord> predecessor = {};
};

std::string overview_of_reload(const plan::Plan& plan,
                               const playbook::Preview& preview,
                               const cluster::Snapshot& now,
                               const ReloadOutlook& outlook,
                               const Terminal& terminal);

std::string overview_of_rollback(const run::RunState& state,
                                 const cluster::Snapshot& now,
                                 const Terminal& terminal);

// Returns "hub, leaf"; empty if the clusters have no names.
std::string name_clusters(const plan::Plan& plan);

// Returns what an unfinished run has yet to take back; empty: nothing. It names every stream.
std::string describe_undo(const run::RunRecord& record);

// Returns the releases that the plan's servers run, other than that of the plan: "2.9.10".
std::string other_releases(const plan::Plan& plan, const cluster::Snapshot& now);

// Returns whether one of the plan's servers runs a newer release than that of the plan.
bool is_downgrade(const plan::Plan& plan, const cluster::Snapshot& now);

}  // namespace output
