// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <cstdint>
#include <functional>
#include <string>

// In-memory tar archives, as used by container engines for file transfers and by nats-server
// releases.
// Source: POSIX.1-2017 pax, "ustar Interchange Format".
namespace base {

struct TarFile {
  std::string name;
  std::string text;
  std::string link = {};  // target, if the entry is a symbolic link
  std::uint64_t mode = 0644;
  std::uint64_t user = 0;
  std::uint64_t group = 0;
  std::uint64_t modified = 0;  // seconds since 1970
};

// Returns the first file or symlink in the archive, restricted to the names that `matches` if it
// is given. Returns ErrorCode::protocol if no entry matches, for example if the archive is invalid
// or contains only a directory.
Result<TarFile> read_tar(const std::string& archive,
                         const std::function<bool(const std::string& name)>& matches = nullptr);

// Returns the archive entry for a file or symlink, whose name must be a relative path. An archive is
// a sequence of entries followed by end_of_tar().
std::string tar_entry(const TarFile& file);
std::string end_of_tar();

}  // namespace base
