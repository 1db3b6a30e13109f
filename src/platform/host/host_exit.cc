// SPDX-License-Identifier: Apache-2.0
#include "platform/host/host_exit.h"

#include "base/text.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <regex>
#include <span>

namespace platform {

namespace {

constexpr double kMaxStartLogDelay = 2;  // seconds between a start and its journal entry

struct JournalEntry {
  int boot = 0;  // counts the boots in the journal
  double seconds = 0;
  int pid = 0;
  bool is_from_systemd = false;
  std::string message;

  // These functions only match messages from systemd. Source: systemd src/core/{job,unit}.c
  bool begins(std::string_view text) const { return is_from_systemd && message.starts_with(text); }

  bool has(std::string_view text) const { return is_from_systemd && message.contains(text); }

  bool is_start() const { return begins("Starting ") || begins("Started "); }

  bool is_success() const { return has(": Deactivated successfully.") || has(": Succeeded."); }

  bool is_exit() const {
    return is_success() || has(": Main process exited, ") || has(": Failed with result ");
  }
};

using JournalEntries = std::span<const JournalEntry>;

// Parses lines such as "[  12.500000] h1 nats-server[7]: message".
std::vector<JournalEntry> parse_journal(const std::string& text) {
  static const std::regex kPrefix(R"(\[? *(\d+\.\d+)\]? \S+ (\S+)\[(\d{1,9})\])");
  constexpr std::size_t kMaxPrefixBytes = 200;
  std::vector<JournalEntry> entries;
  int boot = 0;
  for (const auto& line : base::split(text, '\n')) {
    if (line.starts_with("-- Boot ") || line.starts_with("-- Reboot ")) ++boot;
    const auto end = line.find(": ");
    const auto prefix = line.substr(0, end);
    std::smatch parts;
    // The further lines of a message are indented.
    if (end > kMaxPrefixBytes || line.starts_with(' ') || !std::regex_match(prefix, parts, kPrefix))
      continue;
    entries.push_back({.boot = boot,
                       .seconds = std::stod(parts[1]),
                       .pid = std::stoi(parts[3]),
                       .is_from_systemd = parts[2] == "systemd",
                       .message = line.substr(end + 2)});
  }
  return entries;
}

// Returns the entries from the start of a process on. PIDs and times repeat in each boot, so the
// closest match wins. A server that logs to a file leaves only the messages of systemd.
JournalEntries entries_since_start(JournalEntries entries, int pid, double started) {
  JournalEntries found;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const auto& entry = entries[i];
    const auto distance = std::abs(entry.seconds - started);
    const bool is_its_start =
        distance < kMaxStartLogDelay && (entry.begins("Started ") || is_start_line(entry.message));
    if ((entry.pid == pid || is_its_start) &&
        (found.empty() || distance < std::abs(found.front().seconds - started)))
      found = entries.subspan(i);
  }
  return found;
}

// Returns the entries from the start of the last process that has exited on.
JournalEntries entries_since_last_exited(JournalEntries entries) {
  const auto exit =
      std::find_if(entries.rbegin(), entries.rend(), std::mem_fn(&JournalEntry::is_exit));
  if (exit == entries.rend()) return {};
  const auto start = std::find_if(exit, entries.rend(), std::mem_fn(&JournalEntry::is_start));
  return {start.base(), entries.end()};
}

// Parses "Main process exited, code=killed, status=9/KILL".
std::optional<int> parse_unit_status(const JournalEntry& entry) {
  if (entry.is_success()) return 0;
  static const std::regex kStatus(R"(code=(\w+), status=(\d{1,3})/)");
  std::smatch parts;
  if (!std::regex_search(entry.message, parts, kStatus)) return std::nullopt;
  return std::stoi(parts[2]) + (parts[1] == "exited" ? 0 : kSignalStatus);
}

std::int64_t uptime_field(const HostResponse& uptime, std::string_view name) {
  const auto number = base::parse_int(uptime.value(name));
  return number ? *number : 0;
}

}  // namespace

base::nanoseconds ticks_to_duration(std::uint64_t ticks) {
  constexpr std::int64_t kMillisecondsPerTick = 10;  // Source: proc(5), USER_HZ
  return base::milliseconds(static_cast<std::int64_t>(ticks) * kMillisecondsPerTick);
}

base::WallTime read_boot_time(const HostResponse& uptime) {
  return base::WallTime(std::chrono::seconds(uptime_field(uptime, "btime"))) +
         ticks_to_duration(static_cast<std::uint64_t>(uptime_field(uptime, "init")));
}

bool predates_boot(const HostResponse& uptime, const base::ProcessId& id) {
  const auto recorded = uptime.process();
  const base::WallTime recorded_at(std::chrono::seconds(uptime_field(uptime, "recorded") + 1));
  if (recorded && (id.pid == 0 || recorded == id) && recorded_at < read_boot_time(uptime))
    return true;
  // Every process of this boot has started after the first one, and before the script.
  const auto ticks = static_cast<std::int64_t>(id.start_ticks);
  const auto script_ticks = uptime_field(uptime, "script");
  return id.pid != 0 && script_ticks != 0 &&
         (ticks < uptime_field(uptime, "init") || ticks > script_ticks);
}

std::optional<ExitEvidence> read_unit_journal(const std::string& journal,
                                              int pid,
                                              base::nanoseconds started) {
  const auto all = parse_journal(journal);
  const auto entries =
      pid == 0 ? entries_since_last_exited(all)
               : entries_since_start(all, pid, std::chrono::duration<double>(started).count());
  if (entries.empty()) return std::nullopt;

  ExitEvidence evidence;
  bool has_exited = false;
  for (const auto& entry : entries) {
    evidence.has_rebooted = entry.boot != entries.front().boot;
    if (evidence.has_rebooted || (has_exited && entry.is_start())) break;
    if (!entry.is_from_systemd) evidence.log += entry.message + "\n";
    if (entry.has("the OOM killer") || entry.has("'oom-kill'") || entry.has("systemd-oomd killed"))
      evidence.is_out_of_memory = true;
    if (has_exited) continue;
    if (entry.begins("Stopping ")) evidence.was_asked_to_stop = true;
    has_exited = entry.is_exit();
    if (has_exited) evidence.status = parse_unit_status(entry);
  }
  return evidence;
}

}  // namespace platform
