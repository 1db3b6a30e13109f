// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/manifest.h"
#include "plan/plan.h"

#include <filesystem>
#include <set>
#include <string>
#include <vector>

// Finds the backups of a cluster, for the messages that tell the operator how to get data back.
namespace run {

struct KnownBackup {
  std::filesystem::path root;
  backup::Manifest manifest;
};

// Notes in the state directory that `root` is a backup of the plan's cluster. A failure is only logged.
void remember_backup(const std::filesystem::path& state_dir,
                     const plan::Plan& plan,
                     const std::filesystem::path& root);

// Returns the latest backups that were taken on this machine or are in policy.jetstream.backup, newest
// first.
std::vector<KnownBackup> find_known_backups(const std::filesystem::path& state_dir,
                                            const plan::Plan& plan);

// Returns sentences with the commands that restore `lost` (paths of streams and consumers), each stream
// from the first backup that has it. Omits what no backup has. `cluster` has the arguments that name the
// cluster, and `state_dir_option` is empty for the default directory.
std::vector<std::string> describe_restores(const std::vector<KnownBackup>& backups,
                                           std::set<std::string> lost,
                                           const std::vector<std::string>& cluster,
                                           const std::string& state_dir_option);

}  // namespace run
