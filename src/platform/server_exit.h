// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace platform {

// Why a server process has exited.
enum class ExitCause {
  unknown,      // the platform has no record
  crash,        // a panic, a fatal error, or a signal that the server does not handle
  shutdown,     // an operator or a supervisor asked the server to stop
  eviction,     // its Pod was evicted or deleted
  host_reboot,  // including a power failure
};

// The exit of a server process, as recorded by its platform. The texts are printable, and contain no
// secrets.
struct ServerExit {
  ExitCause cause = ExitCause::unknown;
  std::string status = {};  // "SIGKILL", "exit code 2" or "out of memory"; empty if not reported
  std::string log = {};     // for a crash, the log line that explains it, if there is one

  bool operator==(const ServerExit&) const = default;
};

// Returns a predicate for a sentence about the server: "crashed (SIGKILL)", "was evicted".
std::string describe(const ServerExit& exit);

}  // namespace platform
