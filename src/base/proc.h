// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

// Process information from /proc. Read-only.
//
// The binary, directory and ports of other users' processes are visible only to root.
// Source: proc(5).
namespace base {

// Identifies a process by PID and start time, because PIDs are reused.
struct ProcessId {
  int pid = 0;
  // Field 22 of /proc/PID/stat. For a container, the start time in nanoseconds since the Unix
  // epoch.
  std::uint64_t start_ticks = 0;

  bool operator==(const ProcessId&) const = default;
};

// Returns the current process with this PID. Ignores zombies.
std::optional<ProcessId> identify(int pid);

// Returns whether this process is running. Detects reused PIDs.
bool is_alive(const ProcessId& id);

// Returns the path of the executable. If the file was deleted, returns its former path;
// copy_binary() still works.
std::filesystem::path read_binary_path(int pid);

// Copies the executable of a running process, even if its file was deleted or replaced.
Result<void> copy_binary(int pid, const std::filesystem::path& to);

std::vector<std::string> read_command_line(int pid);
std::filesystem::path read_working_directory(int pid);

}  // namespace base
