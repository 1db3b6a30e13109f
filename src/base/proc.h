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
  // Process start time in clock ticks since boot (field 22 of /proc/PID/stat). For a container, the
  // start time in nanoseconds since the Unix epoch.
  std::uint64_t start_ticks = 0;

  bool operator==(const ProcessId&) const = default;
};

// Identifies the process that currently has this PID. Returns nullopt if there is no such process
// or it is a zombie.
std::optional<ProcessId> identify(int pid);

// Returns whether the process is still running. Returns false if another process has reused the
// PID.
bool is_alive(const ProcessId& id);

// Returns the path of the process's executable, even if the file has since been deleted. Use
// copy_binary() to recover a deleted executable.
std::filesystem::path read_binary_path(int pid);

// Copies the executable of a running process, even if its file was deleted or replaced.
Result<void> copy_binary(int pid, const std::filesystem::path& to);

std::vector<std::string> read_command_line(int pid);
std::filesystem::path read_working_directory(int pid);

}  // namespace base
