// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "base/result.h"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

// Measures the disk space, file descriptors and memory available to a server, as seen from its
// mount namespace and cgroups. These functions only build a shell command and parse its output; the
// caller runs the command.
namespace platform {

// Resource usage and limits of a server. Values that could not be read are unset.
struct Resources {
  std::optional<std::uint64_t> free_bytes;  // free disk space in the directory, as reported by df
  bool shares_disk = false;                 // natsctl's directory for the node is on the same disk
  bool has_encrypted_streams = false;       // the directory contains encrypted JetStream streams
  std::optional<std::uint64_t> open_files;  // number of files that the process has open
  // The hard limit on open files. nats-server raises its soft limit to this value.
  std::optional<std::uint64_t> max_open_files;
  std::optional<std::uint64_t> max_memory;  // cgroup memory limit; unset if unlimited
};

// Returns a POSIX shell command that measures the resources of server process `pid`, to be run on
// its host or in its container. The command reports the free space in `directory`, which may be
// relative to the server's working directory, and whether `other` is on the same disk.
base::Command resources_command(int pid,
                                const std::filesystem::path& directory,
                                const std::filesystem::path& other);

// Parses the output of resources_command().
Resources read_resources(const std::string& output);

}  // namespace platform
