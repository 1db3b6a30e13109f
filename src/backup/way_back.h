// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "findings/finding.h"
#include "plan/plan.h"
#include "rules/behavior.h"

#include <filesystem>
#include <string>
#include <vector>

// Tells the operator how to get data back.
namespace backup {

// Returns the command that restores `streams` (paths; empty for all) from the backup in `root`.
std::string restore_command(const plan::Plan& plan,
                            const std::filesystem::path& root,
                            const std::vector<std::string>& streams = {});

// Returns sentences with the commands that restore lost data, each stream from the newest backup of this
// cluster in policy.jetstream.backup that has it. `risks` are those that have stopped a run, such as
// "data-lost:APP/ORDERS". Omits what no backup has.
std::vector<std::string> describe_restores(const plan::Plan& plan,
                                           const std::vector<std::string>& risks);

// Two rows of the overview that precedes a run. An empty one is not shown.
struct WayBack {
  std::string backup = {};  // where the streams are backed up
  std::string limits = {};  // what will be impossible afterwards
};

struct PlannedChange {
  rules::Versions running = {};  // of the servers that have streams
  std::string target = {};
  bool backs_up = false;  // the run has a backup-streams step
  findings::Findings findings = {};
};

rules::Versions versions_with_streams(const cluster::Snapshot& now);

WayBack describe_way_back(const plan::Plan& plan, const PlannedChange& change);

}  // namespace backup
