// SPDX-License-Identifier: Apache-2.0
#include "output/run_summary.h"

#include "base/contains.h"
#include "base/first_few.h"
#include "base/text.h"
#include "output/console.h"
#include "output/data_verdict.h"
#include "output/event_format.h"
#include "playbook/operation_type.h"
#include "playbook/playbook.h"
#include "run/recovery_options.h"
#include "run/status.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace output {

namespace {

constexpr std::size_t kMaxTimedNodes = 10;
constexpr std::size_t kMaxLinesOfCause = 10;

std::string format_whole_seconds(base::nanoseconds duration) {
  return base::format_duration(std::chrono::round<std::chrono::seconds>(duration));
}

// Returns "✓ nats3 24s   ✗ nats2" for the nodes that have finished or failed. A step that has failed
// because of other servers does not count against its own.
std::string node_marks(const ProgressState& progress,
                       const run::Ending& ending,
                       const Terminal& terminal) {
  const auto& state = progress.state;
  const auto nodes = playbook::members_of(state.steps);
  if (nodes.size() > kMaxTimedNodes) return {};

  std::string text;
  std::string line;
  for (const auto& node : nodes) {
    const bool has_failed = base::contains(ending.faulty_servers, node);
    if (!has_failed && (state.has_steps_left(node) || !progress.time_by_node.contains(node)))
      continue;
    const auto mark = has_failed
                          ? terminal.paint(Color::red, "✗") + " " + node
                          : fmt::format("{} {} {}",
                                        terminal.paint(Color::green, "✓"),
                                        node,
                                        format_whole_seconds(progress.time_by_node.at(node)));
    if (!line.empty() && std::cmp_greater(columns(line) + 3 + columns(mark), terminal.width))
      text += std::exchange(line, "") + "\n";
    line += (line.empty() ? "" : "   ") + mark;
  }
  return line.empty() ? text : text + line + "\n";
}

std::string verified_streams(const run::RunState& state, const run::Ending& ending) {
  const auto cluster = ending.jetstream.find(cluster::kWholeCluster);
  if (cluster == ending.jetstream.end() || !cluster->second.jetstream) return {};
  const auto data = compare_jetstream_data(state, *cluster->second.jetstream);
  if (!data || !data->is_verified || data->streams == 0) return {};

  auto text =
      fmt::format("{} of {} ", data->complete_streams, base::count_of(data->streams, "stream"));
  if (data->complete_streams < data->streams) {
    text += "verified: " + data->differences.front();
  } else {
    text += data->streams == 1 ? "is complete" : "are complete";
  }
  if (data->remaining_consumers == data->consumers) return text;
  return fmt::format("{}; {} of {} left",
                     text,
                     data->remaining_consumers,
                     base::count_of(data->consumers, "consumer"));
}

std::string describe_reconnected_applications(const run::ApplicationCount& count,
                                              bool is_any_stalled) {
  const auto part_of = [](std::int64_t part, std::int64_t all, const char* noun) {
    return fmt::format("{} of {}", part, base::count_of(static_cast<std::size_t>(all), noun));
  };
  auto text = part_of(count.reconnected, count.expected, "application") +
              (is_any_stalled ? " connected" : " reconnected");
  if (count.instances == 0) return text;
  return text + " (" + part_of(count.instances_reconnected, count.instances, "instance") + ")";
}

std::string cause_of_stop(const run::RunState& state,
                          run::Reason reason,
                          const Terminal& terminal) {
  const auto word = word_for(status_of(reason)) + ":";
  const auto text =
      with_reason(terminal.paint(color_of(reason), word) + " " + state.message, reason);
  auto lines = base::split(base::trim(wrap(text, terminal.width)), '\n');
  if (lines.size() > kMaxLinesOfCause && !terminal.verbose) {
    const auto more = lines.size() - kMaxLinesOfCause + 1;
    lines.resize(kMaxLinesOfCause - 1);
    lines.push_back(with_reason(fmt::format("… {} more lines in the report", more), reason));
  }
  return base::join(lines, "\n") + "\n";
}

}  // namespace

std::vector<std::string> describe_exits(const run::RunState& state) {
  struct Exits {
    std::string text;
    std::size_t count = 0;
    std::string log = {};
  };

  std::vector<Exits> kinds;
  for (const auto& [node, exited] : state.exits) {
    const auto text = describe_exit(node, exited);
    auto kind = std::ranges::find(kinds, text, &Exits::text);
    if (kind == kinds.end()) kind = kinds.insert(kind, {text});
    ++kind->count;
    // The log line of a fatal signal only repeats it.
    const auto& [cause, status, log] = exited.exit;
    kind->log = !status.empty() && log.starts_with(status) ? "" : log;
  }

  std::vector<std::string> lines;
  for (const auto& [text, count, log] : kinds)
    lines.push_back(fmt::format("During the run, {}{}{}",
                                text,
                                count > 1 ? fmt::format(" ({} times)", count) : "",
                                log.empty() ? "." : ": " + log));
  return lines;
}

std::string describe_verification(const run::RunState& state, const run::Ending& ending) {
  std::vector<std::string> parts;
  if (ending.applications.expected > 0)
    parts.push_back(
        describe_reconnected_applications(ending.applications, !ending.consumers.stalled.empty()));
  if (auto streams = verified_streams(state, ending); !streams.empty())
    parts.push_back(std::move(streams));
  return base::join(parts, "; ");
}

std::string describe_consumer_impact(const run::ConsumerReport& consumers) {
  constexpr std::size_t kMaxStalled = 2;
  std::vector<std::string> parts;
  if (!consumers.stalled.empty())
    parts.push_back(
        fmt::format("stalled with a backlog: {}", base::first_few(consumers.stalled, kMaxStalled)));
  if (consumers.longest_pause >= std::chrono::seconds(1))
    parts.push_back(fmt::format("longest pause of a consumer: {} ({})",
                                format_whole_seconds(consumers.longest_pause),
                                consumers.paused_consumer));
  if (!consumers.disconnected.empty())
    parts.push_back(base::count_of(consumers.disconnected.size(), "stalled client") +
                    " reconnected");
  return base::join(parts, "; ");
}

std::string describe_outage(const cluster::Outages& outages) {
  if (outages.longest == base::nanoseconds()) return {};
  const auto duration =
      format_whole_seconds(std::chrono::ceil<std::chrono::seconds>(outages.longest));
  return outages.is_ongoing
             ? "R1 and R2 streams have been offline for up to " + duration + ", and still are"
             : "R1 and R2 streams were offline for up to " + duration;
}

std::string summary_text(const ProgressState& progress,
                         const run::Ending& ending,
                         const Terminal& terminal) {
  const auto& state = progress.state;
  std::string text;
  for (const auto& line : ending.impact)
    text += wrap(terminal.paint(Color::bold, line), terminal.width);
  if (run::status_of(ending.reason) != run::Status::rolled_back)
    text += node_marks(progress, ending, terminal);

  const auto add = [&](const std::string& line) {
    if (!line.empty()) text += wrap(line, terminal.width);
  };
  const auto add_outages = [&] {
    const auto& outages = ending.outages;
    add(describe_outage(outages));
    if (outages.began_earlier)
      add("Some were already offline before this command, for an unknown time");
    if (!outages.leaderless_stream.empty())
      add(fmt::format("Stream {} had no leader for at least {}",
                      outages.leaderless_stream,
                      format_whole_seconds(outages.longest_leaderless)));
    if (outages.unobserved > base::milliseconds())
      add(fmt::format(
          "natsctl could not see the cluster for {}; any outage in that time is unknown",
          format_whole_seconds(outages.unobserved)));
  };
  if (state.succeeded()) {
    add(terminal.paint(Color::green, state.message) + ", " +
        format_whole_seconds(state.ended - state.started));
    add(describe_verification(state, ending));
    add_outages();
    add(describe_consumer_impact(ending.consumers));
    add(state.balance);
  } else {
    text += cause_of_stop(state, ending.reason, terminal);
    if (!playbook::members_of(state.steps).empty() ||
        playbook::describe_progress(state.steps, state.done, state.undo))
      add(run::describe_servers(state));
    if (run::is_rolled_back(ending.reason)) add(describe_verification(state, ending));
    add_outages();
    if (run::is_rolled_back(ending.reason)) add(state.balance);
    if (ending.impact.empty() || !ending.consumers.stalled.empty())
      add(describe_consumer_impact(ending.consumers));
  }

  for (const auto& line : describe_exits(state))
    add(terminal.paint(Color::yellow, line));

  auto canary = ending.canary;
  if (canary.size() > kMaxLinesOfCause && !terminal.verbose) {
    canary.resize(kMaxLinesOfCause - 1);
    canary.push_back(
        fmt::format("… {} more errors in the report", ending.canary.size() - canary.size()));
  }
  std::ranges::for_each(canary, add);
  return text + follow_ups_text(state, terminal.width);
}

std::string follow_ups_text(const run::RunState& state, int width) {
  std::string text;
  for (const auto& line : base::split(base::join(state.follow_ups, "\n"), '\n')) {
    // Indented lines are commands. Do not wrap them, so that they can be copied.
    if (!line.empty()) text += line.starts_with("  ") ? line + "\n" : wrap(line, width);
  }
  return text;
}

std::string commands_text(const std::vector<run::RecoveryOption>& options,
                          const Terminal& terminal) {
  std::size_t width = 0;
  std::size_t longest = 0;
  for (const auto& option : options) {
    width = std::max(width, option.purpose.size() + 2);
    longest = std::max(longest, columns(option.command));
  }

  // Commands are never wrapped, so that they can be copied.
  const bool fits = std::cmp_less_equal(width + longest, terminal.width);
  std::string text;
  for (const auto& option : options) {
    const auto purpose = option.purpose + ":";
    text += (fits ? fmt::format("{:<{}}", purpose, width) : purpose + "\n  ") +
            terminal.paint(Color::bold, option.command) + "\n";
  }
  return text;
}

std::string recovery_options_text(const run::RunState& state, const Terminal& terminal) {
  return commands_text(run::recovery_options(state), terminal);
}

std::string next_steps_text(const run::RunState& state,
                            const std::string& report,
                            const Terminal& terminal) {
  return terminal.paint(Color::dim, "report") + "  " + report + "\n" +
         recovery_options_text(state, terminal);
}

}  // namespace output
