// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"
#include "release/release_download.h"

#include <functional>
#include <set>
#include <string>
#include <vector>

// The registry of preflight checks. All commands select their checks from this table, so they
// report consistent results.
namespace checks {

// The kind of access a check requires.
enum class Needs {
  snapshot,      // monitoring data and configs, which may come from a recorded snapshot
  servers,       // also queries servers, but uses no executor; runs concurrently with the rest
  files,         // also reads the servers' next files, and queries the servers if it can
  live_cluster,  // also inspects the hosts
};

struct Check {
  std::function<findings::Findings(const Input&)> run;
  Needs needs;
  std::set<CheckPhase> phases;
};

const std::vector<Check>& check_table();

// Runs every check that applies at this point in the run (`input.occasion`) and whose required data
// is available. Returns the findings in check_table() order, without duplicates.
findings::Findings run_checks(const Input& input);

// The handles that checks use to inspect the hosts and query the servers of a running cluster.
struct LiveCluster {
  platform::Executors& executors;
  cluster::Poller& poller;
};

// Runs the preflight checks for the operation that `steps` perform. Call complete_releases() on
// `plan` first, to fill in its binaries and images. `now` is a recent cluster snapshot.
findings::Findings check_before_run(const plan::Plan& plan,
                                    const playbook::Steps& steps,
                                    const cluster::Snapshot& now,
                                    const LiveCluster& live);

// For an upgrade through several versions, checks in advance that the nodes can obtain and start
// one of the later releases, given in `plan.release`. May download that release.
findings::Findings check_release_on_path(plan::Plan plan,
                                         const LiveCluster& live,
                                         const release::DownloadOptions& download = {});

// Runs the checks for the nodes that a run is about to change or to roll back, on new samples.
findings::Findings check_nodes(CheckPhase phase,
                               const plan::Plan& plan,
                               const playbook::Steps& steps,
                               const std::vector<std::string>& nodes,
                               const cluster::Baseline& before,
                               const LiveCluster& live);

}  // namespace checks
