// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <functional>
#include <string>

// In-memory tar archives, as used by container engines for file transfers and by nats-server
// releases.
// Source: POSIX.1-2017 pax, "ustar Interchange Format".
namespace base {

struct TarFile {
  std::string name;  // without directories
  std::string text;
  std::string link = {};  // target, if the entry is a symbolic link
};

// Returns the first file or symlink in the archive, restricted to the names that `matches` if it
// is given. Returns ErrorCode::protocol if no entry matches, for example if the archive is invalid
// or contains only a directory.
Result<TarFile> read_tar(const std::string& archive,
                         const std::function<bool(const std::string& name)>& matches = nullptr);

// Returns the archive entry for a world-readable file. `path` must be relative and at most 99 bytes
// long. An archive is a sequence of entries followed by end_of_tar().
std::string tar_entry(const std::string& path, const std::string& text);
std::string end_of_tar();

}  // namespace base
