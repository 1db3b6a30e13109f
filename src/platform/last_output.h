// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/server_control.h"

#include <string>

namespace platform {

// Returns an error message suffix with the tail of an exited server's log, or "; no output". Output
// from earlier servers is filtered out by the PID in nats-server's line prefix, "[1234] ", except
// in containers, where the PID is always 1.
std::string last_output_of(ServerControl& server, const base::ProcessId& exited);

// Formats log lines as an error message suffix. Returns an empty string if `lines` is empty.
std::string format_last_lines(const std::string& lines);

// Returns the log lines that follow the last line written by a process other than `pid`. If `pid`
// is 0, uses the process that logged most recently.
std::string lines_of_process(const std::string& text, int pid);

}  // namespace platform
