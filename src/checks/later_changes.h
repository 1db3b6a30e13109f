// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

// Detects the config files that have been changed after a reload, whose rollback would undo that too
// (invariant I47). A reload stores the checksums of the files that it installs beside its backup, so
// the result depends on no clock and no journal.
namespace checks {

extern const findings::Kind kChangedSince;

using FileChecksums = std::map<plan::fs::path, std::string>;

// Adds `files` to those that the reload `change` installs on the node. Its backup must exist.
base::Result<void> record_installed_files(platform::Executor& executor,
                                          const plan::Node& node,
                                          const std::string& change,
                                          const platform::Files& files);

// The result is empty if an older natsctl has made the change.
base::Result<FileChecksums> read_installed_files(platform::Executor& executor,
                                                 const plan::Node& node,
                                                 const std::string& change);

// Returns whether the file is as `installed` lists it, or nullopt if it is not listed.
std::optional<bool> is_as_installed(platform::Executor& executor,
                                    const FileChecksums& installed,
                                    const plan::fs::path& file);

// Returns whether the reload `change` has replaced this file of the node.
bool has_backup(platform::Executor& executor,
                const plan::Node& node,
                const std::string& change,
                const plan::fs::path& file);

// Returns the risk for files that no run has changed.
findings::Finding edited_since_finding(const std::string& node,
                                       const std::vector<plan::fs::path>& files);

// Checks that the files which a rollback restores have not been edited while it was waiting or paused.
findings::Findings check_restored_files(const Input& input);

}  // namespace checks
