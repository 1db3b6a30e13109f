// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "base/result.h"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

// Resources for the next start of a server, as seen from its mount namespace and control groups.
// Pure: an executor runs the command.
namespace platform {

// Unreadable values are absent.
struct Resources {
  std::optional<std::uint64_t> free_bytes;  // free disk space of the directory, as reported by df
  bool shares_disk = false;                 // natsctl's directory for the node is on the same disk
  bool has_encrypted_streams = false;       // the directory contains encrypted JetStream streams
  std::optional<std::uint64_t> open_files;  // number of open files of the process
  // its hard limit, to which nats-server raises the soft limit
  std::optional<std::uint64_t> max_open_files;
  std::optional<std::uint64_t> max_memory;  // limit of its control groups; absent if unlimited
};

// Returns the command for the POSIX shell of the server's host or container. `directory` may be
// relative to the server's working directory.
base::Command resources_command(int pid,
                                const std::filesystem::path& directory,
                                const std::filesystem::path& other);

// Parses the output of that command.
Resources read_resources(const std::string& output);

}  // namespace platform
