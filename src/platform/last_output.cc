// SPDX-License-Identifier: Apache-2.0
#include "platform/last_output.h"

#include "base/text.h"
#include "platform/exit_evidence.h"

#include <algorithm>

namespace platform {

namespace {

constexpr int kMaxLines = 15;

// Functions, source lines and registers. Source: Go's runtime/traceback.go.
bool is_part_of_stack_trace(const std::string& line) {
  return line.contains("0x") || line.contains(".go:");
}

}  // namespace

int pid_of_log_line(std::string_view line) {
  if (!line.starts_with('[')) return 0;
  const auto pid = base::parse_int(line.substr(1, line.find(']') - 1));
  return pid ? static_cast<int>(*pid) : 0;
}

std::string lines_of_process(const std::string& text, int pid) {
  const auto lines = base::split(text, '\n');
  for (auto line = lines.rbegin(); line != lines.rend() && pid == 0; ++line)
    pid = pid_of_log_line(*line);
  std::vector<std::string> result;
  for (const auto& line : lines) {
    const int line_pid = pid_of_log_line(line);
    if (line_pid > 1 && line_pid != pid) {
      result.clear();
    } else {
      result.push_back(line);
    }
  }
  return std::string(base::trim(base::join(result, "\n")));
}

std::string excerpt_of_output(const std::string& output, int max_lines) {
  const auto lines = base::split(base::trim(output), '\n');
  const auto tail = lines.end() - std::min<std::ptrdiff_t>(max_lines, std::ssize(lines));
  const auto found = std::find_if(lines.rbegin(), lines.rend(), [](const std::string& line) {
    return begins_stack_trace(line) || is_start_line(line);
  });
  if (found == lines.rend() || is_start_line(*found) || found.base() > tail)
    return base::join({tail, lines.end()}, "\n");

  const auto first = std::prev(found.base());
  std::vector<std::string> excerpt(first, first + max_lines);
  // A later process may have failed before it logged its start.
  if (!is_part_of_stack_trace(lines.back())) excerpt.back() = lines.back();
  return std::string(base::trim(base::join(excerpt, "\n")));
}

std::string format_last_lines(const std::string& lines) {
  return lines.empty() ? "" : "; last output:\n" + lines;
}

std::string fetch_excerpt(ServerControl& server, int max_lines) {
  return excerpt_of_output(server.last_output(kExitLogLines), max_lines);
}

std::string last_output_of(ServerControl& server, const base::ProcessId& exited) {
  const auto output = lines_of_process(server.last_output(kExitLogLines), exited.pid);
  const auto lines = excerpt_of_output(output, kMaxLines);
  return lines.empty() ? "; no output" : format_last_lines(lines);
}

}  // namespace platform
