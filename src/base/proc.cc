// SPDX-License-Identifier: Apache-2.0
#include "base/proc.h"

#include "base/files.h"
#include "base/text.h"

namespace base {

namespace {

namespace fs = std::filesystem;

fs::path proc_path(int pid, const char* name) {
  return fs::path("/proc") / std::to_string(pid) / name;
}

std::vector<std::string> read_nul_separated(const fs::path& file) {
  const auto text = read_or_empty(file);
  if (text.empty()) return {};
  auto fields = split(text, '\0');
  if (fields.back().empty()) fields.pop_back();
  return fields;
}

}  // namespace

std::optional<ProcessId> identify(int pid) {
  if (pid <= 0) return std::nullopt;
  const auto stat = read_or_empty(proc_path(pid, "stat"));
  // The process name is in parentheses and may itself contain spaces and parentheses, so the other
  // fields start after the last one.
  const auto name_end = stat.rfind(')');
  if (name_end == std::string::npos) return std::nullopt;
  const auto fields = split(trim(std::string_view(stat).substr(name_end + 1)), ' ');
  constexpr std::size_t kState = 0;       // field 3 of /proc/PID/stat
  constexpr std::size_t kStartTime = 19;  // field 22
  if (fields.size() <= kStartTime || fields[kState] == "Z" || fields[kState] == "X")
    return std::nullopt;
  const auto ticks = parse_int(fields[kStartTime]);
  if (!ticks) return std::nullopt;
  return ProcessId{pid, static_cast<std::uint64_t>(*ticks)};
}

bool is_alive(const ProcessId& id) {
  return identify(id.pid) == id;
}

fs::path read_binary_path(int pid) {
  std::error_code failed;
  auto target = fs::read_symlink(proc_path(pid, "exe"), failed).string();
  constexpr std::string_view kDeleted = " (deleted)";
  if (target.ends_with(kDeleted)) target.resize(target.size() - kDeleted.size());
  return target;
}

Result<void> copy_binary(int pid, const fs::path& to) {
  return copy_file(proc_path(pid, "exe"), to, FileMode::executable);
}

std::vector<std::string> read_command_line(int pid) {
  return read_nul_separated(proc_path(pid, "cmdline"));
}

fs::path read_working_directory(int pid) {
  std::error_code failed;
  return fs::read_symlink(proc_path(pid, "cwd"), failed);
}

}  // namespace base
