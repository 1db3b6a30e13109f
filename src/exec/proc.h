// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "exec/executor.h"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Process information from /proc. Read-only.
//
// The binary, directory and ports of other users' processes are visible only to root.
// Source: proc(5).
namespace exec {

// Returns the current process with this PID. Ignores zombies.
std::optional<ProcessId> identify(int pid);

// Returns whether this process is running. Detects reused PIDs.
bool is_alive(const ProcessId& id);

// Returns the path of the executable. If the file was deleted, returns its former path;
// copy_binary() still works.
std::filesystem::path read_binary_path(int pid);

// Copies the executable of a running process, even if its file was deleted or replaced.
base::Result<void> copy_binary(int pid, const std::filesystem::path& to);

std::vector<std::string> read_command_line(int pid);
std::filesystem::path read_working_directory(int pid);

// Returns the process that listens on a TCP address. Prefers a listener bound to the exact host
// over one bound to all interfaces. A host name matches listeners on loopback or on all interfaces.
std::optional<int> listener_on(const plan::Address& address);

// Returns the inodes of the process's open sockets.
std::set<std::uint64_t> read_sockets(int pid);

// Returns the TCP ports that a process listens on, sorted.
std::vector<int> read_listening_ports(int pid);

}  // namespace exec
