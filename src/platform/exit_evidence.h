// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "platform/server_exit.h"

#include <optional>
#include <string>
#include <string_view>

// Decides why a server has exited. Each platform collects the evidence, and all share these rules.
// No I/O.
namespace platform {

// How many log lines a platform searches for an exit. A stack trace can have thousands.
inline constexpr int kExitLogLines = 4000;

inline constexpr int kSignalStatus = 128;

// What is known about the exit of one process. Nothing here may come from an earlier process.
struct ExitEvidence {
  std::optional<int> status = {};  // the exit code, or kSignalStatus + the fatal signal
  bool is_out_of_memory = false;
  bool was_asked_to_stop = false;  // according to the platform
  bool has_rebooted = false;       // the host has booted since, and no successor ran before that
  // The end of the process's output. The output of its successors may follow, and is ignored.
  std::string log = {};
};

// Returns the cause of the exit. Evidence of a crash takes precedence. The exception is SIGKILL
// after a request to stop, which is how every supervisor enforces its timeout.
ServerExit classify_exit(const ExitEvidence& evidence);

// Returns " (SIGKILL)" for the message about a failed start. Returns an empty string if the status
// is unknown, or if `exit` is an orderly one, which may be that of the previous server.
std::string exit_status_suffix(const base::Result<ServerExit>& exit);

// Returns whether this is the first line that a server logs.
bool is_start_line(std::string_view line);

// Returns whether this is the line with which Go reports a panic, a fatal error or a fatal signal.
bool begins_stack_trace(std::string_view line);

// Returns the lines that process `pid` wrote to a log that it shares with other processes, including
// its stack trace. If `pid` is 0, uses the process that logged most recently.
std::string log_of_process(const std::string& text, int pid);

}  // namespace platform
