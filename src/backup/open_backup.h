// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/manifest.h"

#include <optional>
#include <vector>

// Reads a backup and checks all of its files, which are untrusted. Needs no cluster.
namespace backup {

struct OpenedStream {
  SavedStream saved = {};
  fs::path archive = {};
  base::Json config = {};
  base::Json state = {};
  ArchiveContents contents = {};
};

struct OpenedBackup {
  fs::path root = {};
  // Absent for a backup by an older natsctl, or by the nats CLI. Such a backup has no versions and
  // no account IDs. It has no account either if `root` is the directory of an account or a stream.
  std::optional<Manifest> manifest = {};
  std::vector<OpenedStream> streams = {};
  findings::Findings findings = {};  // an error for each damaged stream, and what is missing
};

// Checks the files of one stream in the manifest of `root`.
base::Result<OpenedStream> open_stream(const fs::path& root,
                                       const SavedStream& saved,
                                       const OnProgress& on_progress);

// Returns ErrorCode::invalid if `root` is not one backup, or an entry of `selection` matches nothing.
base::Result<OpenedBackup> open_backup(const fs::path& root, const Selection& selection = {});

}  // namespace backup
