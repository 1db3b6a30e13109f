// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "findings/finding.h"
#include "rules/behavior.h"

#include <filesystem>
#include <string>
#include <vector>

// What a change means for going back, and how to restore a backup. No I/O.
namespace backup {

// A note that a run records for each backup. Its subject is the backup's directory.
extern const findings::Kind kBackupSaved;

// Returns the arguments of natsctl that restore `streams` (paths; empty for all) from the backup in
// `root`. `cluster` has those that name the cluster.
std::vector<std::string> restore_arguments(const std::vector<std::string>& cluster,
                                           const std::filesystem::path& root,
                                           const std::vector<std::string>& streams = {});

struct VersionChange {
  rules::Versions from = {};  // of the servers that have streams
  std::string to = {};
  bool backs_up = false;  // the run has a backup-streams step
  bool has_begun = false;
  findings::Findings findings = {};
};

rules::Versions versions_with_streams(const cluster::Snapshot& now);

// Returns what is impossible after the change, or an empty string.
std::string describe_limits(const VersionChange& change);

}  // namespace backup
