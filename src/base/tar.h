// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <string>

// Tar archives: the format in which engines transfer files of a container, and that of
// nats-server's releases. Pure. Source: POSIX.1-2017 pax, "ustar Interchange Format".
namespace base {

struct TarFile {
  std::string name;  // without directories
  std::string text;
  std::string link = {};  // target, if the entry is a symbolic link
};

// Returns the first file or symbolic link in the archive, or the first with this name. Returns
// ErrorCode::protocol if there is none, for example for a directory or invalid data.
Result<TarFile> read_tar(const std::string& archive, const std::string& name = {});

// Returns the entry for a file that everybody may read. `path` is relative, and has at most 99 bytes. An
// archive is a sequence of entries, followed by end_of_tar().
std::string tar_entry(const std::string& path, const std::string& text);
std::string end_of_tar();

}  // namespace base
