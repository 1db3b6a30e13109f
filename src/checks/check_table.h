// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"
#include "release/release_download.h"

#include <functional>
#include <set>
#include <string>
#include <vector>

// The table of all checks. Every command selects from it, so that no two of them can disagree.
namespace checks {

// What a check looks at.
enum class Needs {
  snapshot,      // monitoring data and configs, which may come from a recorded snapshot
  servers,       // also requests to servers, but no executor; runs beside the other checks
  live_cluster,  // also hosts
};

struct Check {
  std::function<findings::Findings(const Input&)> run;
  Needs needs;
  std::set<Occasion> occasions;
};

const std::vector<Check>& check_table();

// Runs the checks of the input's occasion for which the input has the data. Returns each finding
// once, in the order of the table.
findings::Findings run_checks(const Input& input);

// Access to a running cluster.
struct LiveCluster {
  platform::Executors& executors;
  cluster::Poller& poller;
};

// Runs the checks of the steps' operation. The plan has the binary or image of each node, as far as
// release/complete_releases.h has found them. `now` is a recent poll.
findings::Findings check_before_run(const plan::Plan& plan,
                                    const playbook::Steps& steps,
                                    const cluster::Snapshot& now,
                                    const LiveCluster& live);

// Checks that the nodes could get and start the plan's release, which an upgrade reaches only after
// another one. May download it.
findings::Findings check_release_on_path(plan::Plan plan,
                                         const LiveCluster& live,
                                         const release::DownloadOptions& download = {});

// Runs the checks for the nodes that a run is about to change or to roll back.
findings::Findings check_nodes(Occasion occasion,
                               const plan::Plan& plan,
                               const playbook::Steps& steps,
                               const std::vector<std::string>& nodes,
                               const cluster::Baseline& before,
                               const LiveCluster& live);

}  // namespace checks
