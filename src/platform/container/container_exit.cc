// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_exit.h"

#include "base/text.h"

#include <algorithm>
#include <regex>

namespace platform {

namespace {

// The time from a container's start to its first log line or start event.
constexpr base::nanoseconds kMaxFirstRecordDelay = std::chrono::seconds(3);
constexpr int kLostContainerStatus = 255;  // Docker's exit code after a power failure

struct TimedLine {
  base::WallTime time;
  std::string text;
};

std::vector<TimedLine> parse_timed_lines(const std::string& log) {
  static const std::regex kServerTime(R"(\[\d+\] \S+ \S+\.(\d{6}) )");
  constexpr std::size_t kMaxPrefixBytes = 40;
  std::vector<TimedLine> lines;
  for (const auto& line : base::split(log, '\n')) {
    const auto space = line.find(' ');
    const auto time = base::parse_time(line.substr(0, space));
    if (space == std::string::npos || !time) continue;
    lines.push_back({*time, line.substr(space + 1)});
    // Podman 4.3 omits the fraction of a second, so take that from the server's own timestamp.
    const auto prefix = lines.back().text.substr(0, kMaxPrefixBytes);
    if (std::smatch parts; line.find('.') > space && std::regex_search(prefix, parts, kServerTime))
      lines.back().time += std::chrono::microseconds(std::stoi(parts[1]));
  }
  return lines;
}

// The log of a server and its successors.
struct ContainerLog {
  std::string text;
  bool has_start = false;                  // includes the first line of that server
  std::vector<base::WallTime> successors;  // their start times
};

// A server may log its first lines before the engine notes its start time.
ContainerLog parse_container_log(const ContainerHistory& history) {
  const auto lines = parse_timed_lines(history.log);
  const auto distance = [&](const TimedLine& line) {
    return is_start_line(line.text) ? std::chrono::abs(line.time - history.started)
                                    : base::nanoseconds::max();
  };
  auto line = std::ranges::min_element(lines, {}, distance);
  ContainerLog log;
  log.has_start = line != lines.end() && distance(*line) < kMaxFirstRecordDelay;
  if (!log.has_start)
    line =
        std::ranges::find_if(lines, [&](const auto& one) { return one.time >= history.started; });
  for (; line != lines.end(); ++line) {
    if (is_start_line(line->text) && !(log.has_start && log.text.empty()))
      log.successors.push_back(line->time);
    log.text += line->text + "\n";
  }
  return log;
}

struct ContainerEvents {
  ExitEvidence first_exit;
  bool has_start = false;  // no event since the server's start is missing
  std::size_t exits = 0;
};

// Source: Docker Engine API, "Monitor events".
ContainerEvents parse_container_events(const ContainerHistory& history) {
  ContainerEvents events;
  auto& exit = events.first_exit;
  for (const auto& line : base::split(history.events, '\n')) {
    const auto parsed = base::Json::parse(line);
    if (!parsed) continue;
    const auto& event = *parsed;
    const auto delay =
        base::WallTime(base::nanoseconds(event["timeNano"].integer())) - history.started;
    const auto action = event["Action"].text();
    const auto& attributes = event["Actor"]["Attributes"];
    const bool is_exit = action == "die" || action == "died";
    if (delay < base::nanoseconds(0)) continue;
    const bool follows_exit = events.exits > 0;
    if (is_exit) ++events.exits;
    if (follows_exit) continue;

    const auto signal = attributes["signal"].text();
    if (action == "start" && delay < kMaxFirstRecordDelay) events.has_start = true;
    if (action == "oom") exit.is_out_of_memory = true;
    if (action == "kill" && (signal == "2" || signal == "12" || signal == "15"))
      exit.was_asked_to_stop = true;
    // Podman reports a requested restart before the exit, and Docker after the next start.
    if (action == "restart" && history.is_podman) exit.was_asked_to_stop = true;
    const auto status =
        base::parse_int(attributes["containerExitCode"].text(attributes["exitCode"].text()));
    if (is_exit && status) exit.status = static_cast<int>(*status);
  }
  return events;
}

}  // namespace

ExitEvidence read_container_exit(const ContainerHistory& history) {
  const auto container = history.container.value_or(Container());
  const auto created = base::parse_time(container.response["Created"].text());
  const auto last_start = base::parse_time(container.started_text);
  const bool is_last = !container.running && last_start && *last_start == history.started;

  const auto log = parse_container_log(history);
  const bool is_log_complete = log.has_start && created && *created <= history.started;
  const auto events = parse_container_events(history);
  const bool has_every_exit =
      is_log_complete && events.exits + (container.running ? 1 : 0) > log.successors.size();

  auto evidence = events.has_start || has_every_exit ? events.first_exit : ExitEvidence();
  if (is_last || is_log_complete) evidence.log = log.text;
  const bool was_replaced_before_boot =
      !log.successors.empty() && log.successors.front() < history.booted;
  evidence.has_rebooted = history.started < history.booted && !was_replaced_before_boot;
  if (is_last) {
    const auto& state = container.response["State"];
    const auto status = static_cast<int>(state["ExitCode"].integer());
    if (status >= 0 && status != kLostContainerStatus) evidence.status = status;
    if (state["OOMKilled"].boolean()) evidence.is_out_of_memory = true;
  }
  return evidence;
}

}  // namespace platform
