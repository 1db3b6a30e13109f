// SPDX-License-Identifier: Apache-2.0
#include "platform/exit_evidence.h"

#include "base/printable.h"
#include "base/redact.h"
#include "base/text.h"
#include "platform/last_output.h"

#include <algorithm>
#include <array>

#include <fmt/core.h>

namespace platform {

namespace {

constexpr int kKilledStatus = kSignalStatus + 9;
constexpr int kInterruptedStatus = kSignalStatus + 2;
constexpr int kTerminatedStatus = kSignalStatus + 15;
constexpr std::size_t kMaxCrashLineBytes = 200;

// Signals 1 to 15 of Linux on amd64 and arm64. Source: signal(7).
constexpr auto kSignalNames = std::to_array<std::string_view>({"SIGHUP",
                                                               "SIGINT",
                                                               "SIGQUIT",
                                                               "SIGILL",
                                                               "SIGTRAP",
                                                               "SIGABRT",
                                                               "SIGBUS",
                                                               "SIGFPE",
                                                               "SIGKILL",
                                                               "SIGUSR1",
                                                               "SIGSEGV",
                                                               "SIGUSR2",
                                                               "SIGPIPE",
                                                               "SIGALRM",
                                                               "SIGTERM"});

std::string format_exit_status(int status) {
  const int signal = status - kSignalStatus;
  if (signal < 1 || signal > std::ssize(kSignalNames)) return fmt::format("exit code {}", status);
  return std::string(kSignalNames.at(static_cast<std::size_t>(signal - 1)));
}

// Returns the message of a line such as "[7] 2024/05/01 12:00:00.000001 [INF] message" if it has
// this level, or else an empty string. Only the first tag counts, because clients control parts of
// some messages. On a terminal, the tag contains color codes.
std::string_view message_at_level(std::string_view line, std::string_view level) {
  const auto begin = line.find(" [");
  const auto end = line.find("] ", begin);
  if (!line.starts_with('[') || end == line.npos) return {};
  if (!line.substr(begin, end - begin).contains(level)) return {};
  return base::trim(line.substr(end + 2));
}

// Returns the signal in the first line of a Go stack trace, such as "SIGABRT: abort".
std::string_view traced_signal(std::string_view line) {
  const auto name = line.substr(0, line.find(": "));
  return std::ranges::contains(kSignalNames, name) ? name : std::string_view();
}

struct LogSummary {
  bool has_messages = false;
  bool is_stopping = false;
  std::string fatal_line;
  std::string early_line;  // the last one that was printed before the first message
};

// Source: nats-server server/server.go, Shutdown and lameDuckMode; Go's runtime/panic.go.
LogSummary summarize_log(const std::string& log) {
  LogSummary summary;
  for (const auto& line : base::split(log, '\n')) {
    if (summary.has_messages && is_start_line(line)) break;
    if (begins_stack_trace(line) || !message_at_level(line, "FTL").empty()) {
      summary.fatal_line = base::trim(line);
      break;
    }
    const auto notice = message_at_level(line, "INF");
    const bool is_last = notice == "Server Exiting..";
    if (pid_of_log_line(line) != 0) summary.has_messages = true;
    if (!summary.has_messages && !base::trim(line).empty()) summary.early_line = base::trim(line);
    if (is_last || notice == "Initiating Shutdown..." ||
        notice.starts_with("Entering lame duck mode"))
      summary.is_stopping = true;
    if (is_last) break;
  }
  return summary;
}

ExitCause find_exit_cause(const ExitEvidence& evidence, const LogSummary& log) {
  if (evidence.is_out_of_memory || !log.fatal_line.empty()) return ExitCause::crash;
  const auto stopped = evidence.has_rebooted ? ExitCause::host_reboot : ExitCause::shutdown;
  const bool was_asked = evidence.was_asked_to_stop || log.is_stopping;
  if (!evidence.status) {
    if (was_asked || evidence.has_rebooted) return stopped;
    return log.has_messages ? ExitCause::crash : ExitCause::unknown;
  }
  switch (*evidence.status) {
    case 0:  // A wrapper script can hide the status of a server that logged no shutdown.
      return was_asked || !log.has_messages ? stopped : ExitCause::unknown;
    case 1:  // Older servers exit with 1 after SIGTERM, and all do after a fatal error.
      if (was_asked) return stopped;
      return evidence.log.empty() ? ExitCause::unknown : ExitCause::crash;
    case kInterruptedStatus:
    case kTerminatedStatus:
      return stopped;
    case kKilledStatus:
      return was_asked ? stopped : ExitCause::crash;
    default:
      return ExitCause::crash;
  }
}

}  // namespace

ServerExit classify_exit(const ExitEvidence& evidence) {
  const auto log = summarize_log(evidence.log);
  ServerExit exit{.cause = find_exit_cause(evidence, log)};
  if (evidence.status) exit.status = format_exit_status(*evidence.status);
  // Go handles a fatal signal by printing a trace and exiting with 2.
  if (const auto signal = traced_signal(log.fatal_line); !signal.empty()) exit.status = signal;
  if (evidence.is_out_of_memory) exit.status = "out of memory";
  // A server that rejects its config exits before it has a logger. Source: nats-server main.go.
  const bool has_failed_early = exit.cause == ExitCause::crash && evidence.status == 1 &&
                                !log.has_messages && log.fatal_line.empty();
  const auto& reason = has_failed_early ? log.early_line : log.fatal_line;
  exit.log =
      base::shortened(base::printable_line(base::redacted_output(reason)), kMaxCrashLineBytes);
  return exit;
}

std::string exit_status_suffix(const base::Result<ServerExit>& exit) {
  if (!exit || exit->status.empty()) return {};
  const bool has_failed = exit->cause == ExitCause::crash || exit->cause == ExitCause::unknown;
  return has_failed ? " (" + exit->status + ")" : "";
}

bool is_start_line(std::string_view line) {
  return message_at_level(line, "INF") == "Starting nats-server";
}

bool begins_stack_trace(std::string_view line) {
  return line.starts_with("panic: ") || line.starts_with("fatal error: ") ||
         !traced_signal(line).empty();
}

std::string log_of_process(const std::string& text, int pid) {
  const auto lines = base::split(text, '\n');
  for (auto line = lines.rbegin(); line != lines.rend() && pid == 0; ++line)
    pid = pid_of_log_line(*line);
  std::string log;
  int writer = 0;  // lines without a PID belong to the process that logged before them
  for (const auto& line : lines) {
    if (const int line_pid = pid_of_log_line(line); line_pid != 0) writer = line_pid;
    if (writer != pid || pid == 0) continue;
    if (is_start_line(line)) log.clear();  // the PID was reused
    log += line + "\n";
  }
  return log;
}

}  // namespace platform
