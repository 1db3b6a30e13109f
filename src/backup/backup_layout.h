// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/manifest.h"

#include <vector>

// Finds backups and their streams in the file system.
namespace backup {

struct UnlistedStream {
  StreamId id;  // as far as the path tells it
  fs::path directory;
  std::uint64_t bytes = 0;
};

// Returns the streams of a backup without a manifest: [[[DOMAIN/]ACCOUNT/]STREAM/] below `root`.
// Returns ErrorCode::invalid and a remedy if there are none, or if `root` is above or inside a backup
// that has a manifest.
base::Result<std::vector<UnlistedStream>> find_unlisted_streams(const fs::path& root);

// Returns the archive in a stream's directory, under either name that the nats CLI uses.
fs::path find_archive(const fs::path& directory);

// Returns the directories in `parent` that have a manifest, newest first.
std::vector<fs::path> find_backups(const fs::path& parent);

// Creates a private directory for a new backup in `parent`, such as 20261123-071530-prod. The name
// starts like that of a run, so that all backups sort by time.
base::Result<fs::path> create_backup_directory(const fs::path& parent,
                                               const std::string& cluster,
                                               base::WallTime now);

}  // namespace backup
