// SPDX-License-Identifier: Apache-2.0
#include "platform/last_output.h"

#include "base/text.h"

namespace platform {

namespace {

constexpr int kMaxLines = 15;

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

std::string format_last_lines(const std::string& lines) {
  return lines.empty() ? "" : "; last output:\n" + lines;
}

std::string last_output_of(ServerControl& server, const base::ProcessId& exited) {
  const auto lines = lines_of_process(server.last_output(kMaxLines), exited.pid);
  return lines.empty() ? "; no output" : format_last_lines(lines);
}

}  // namespace platform
