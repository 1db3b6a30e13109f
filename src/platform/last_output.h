// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/server_control.h"

#include <string>

namespace platform {

// Returns at most `max_lines` lines that show why a server has exited. These are the last ones,
// unless the latest server printed a longer stack trace. Then they are the beginning of that trace.
std::string excerpt_of_output(const std::string& output, int max_lines);

// Returns excerpt_of_output() for the server's output.
std::string fetch_excerpt(ServerControl& server, int max_lines);

// Returns an excerpt of the output of a server that has exited, formatted for appending to an error
// message, or "; no output" if there is none. Lines from earlier server processes are recognized
// by their PID prefix ("[1234] ") and omitted. This filtering is not possible in containers, where
// the PID is always 1.
std::string last_output_of(ServerControl& server, const base::ProcessId& exited);

// Formats log lines as an error message suffix. Returns an empty string if `lines` is empty.
std::string format_last_lines(const std::string& lines);

// Returns the PID at the start of a log line, or 0 if there is none.
int pid_of_log_line(std::string_view line);

// Returns the trailing part of the log `text` that belongs to process `pid`, that is, everything
// after the last line from any other process. If `pid` is 0, uses the process that logged most
// recently.
std::string lines_of_process(const std::string& text, int pid);

}  // namespace platform
