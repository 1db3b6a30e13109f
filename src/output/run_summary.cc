// SPDX-License-Identifier: Apache-2.0
#include "output/run_summary.h"

#include "base/text.h"
#include "output/console.h"
#include "output/event_format.h"
#include "playbook/playbook.h"
#include "run/status.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace output {

namespace {

constexpr std::size_t kMaxTimedNodes = 10;
constexpr std::size_t kMaxLinesOfCause = 10;

// Returns "✓ nats3 24s   ✗ nats2" for the nodes that have finished or failed. A step that has failed
// because of other servers does not count against its own.
std::string node_marks(const ProgressState& progress, const Terminal& terminal) {
  const auto& state = progress.state;
  const auto nodes = playbook::members_of(state.steps);
  if (nodes.size() > kMaxTimedNodes || status_of(state, false) == run::Status::rolled_back)
    return {};

  std::string text;
  std::string line;
  for (const auto& node : nodes) {
    const bool has_failed = std::ranges::contains(state.ending.faulty_servers, node);
    if (!has_failed && (state.has_steps_left(node) || !progress.time_by_node.contains(node)))
      continue;
    const auto mark =
        has_failed ? terminal.paint(Color::red, "✗") + " " + node
                   : fmt::format("{} {} {}",
                                 terminal.paint(Color::green, "✓"),
                                 node,
                                 base::format_duration(std::chrono::round<std::chrono::seconds>(
                                     progress.time_by_node.at(node))));
    if (!line.empty() && std::cmp_greater(columns(line) + 3 + columns(mark), terminal.width))
      text += std::exchange(line, "") + "\n";
    line += (line.empty() ? "" : "   ") + mark;
  }
  return line.empty() ? text : text + line + "\n";
}

std::string result_text(const std::string& result, run::Reason reason, const Terminal& terminal) {
  if (reason == run::Reason::succeeded)
    return wrap(terminal.paint(Color::green, result), terminal.width);
  const auto word = word_for(status_of(reason)) + ":";
  const auto text = with_reason(terminal.paint(color_of(reason), word) + " " + result, reason);
  auto lines = base::split(base::trim(wrap(text, terminal.width)), '\n');
  if (lines.size() > kMaxLinesOfCause && !terminal.verbose) {
    const auto more = lines.size() - kMaxLinesOfCause + 1;
    lines.resize(kMaxLinesOfCause - 1);
    lines.push_back(with_reason(fmt::format("… {} more lines in the report", more), reason));
  }
  return base::join(lines, "\n") + "\n";
}

}  // namespace

std::string summary_text(const ProgressState& progress, const Terminal& terminal) {
  const auto summary = summarize(progress.state);
  const auto errors = summary.about(run::Topic::canary).size();
  const bool has_many_errors = errors > kMaxLinesOfCause && !terminal.verbose;
  std::size_t shown = 0;
  std::string text;
  for (auto [topic, tone, line] : summary.statements) {
    if (tone == run::Tone::detail || topic == run::Topic::follow_up) continue;
    if (topic == run::Topic::result) {
      if (!progress.state.path.is_between_hops) text += node_marks(progress, terminal);
      text += result_text(line, *run::result_of(progress.state), terminal);
      continue;
    }
    if (topic == run::Topic::canary && has_many_errors && ++shown >= kMaxLinesOfCause) {
      if (shown > kMaxLinesOfCause) continue;
      line = fmt::format("… {} more errors in the report", errors - shown + 1);
    }
    if (tone == run::Tone::warning)
      line = terminal.paint(topic == run::Topic::impact ? Color::bold : Color::yellow, line);
    text += wrap(line, terminal.width);
  }
  return text + follow_ups_text(summary, terminal.width);
}

std::string hop_text(const ProgressState& progress, const Terminal& terminal) {
  const auto& state = progress.state;
  if (!state.succeeded()) return {};
  return node_marks(progress, terminal) +
         result_text(state.message + ", " + run::describe_hop({state.release, &state}),
                     run::Reason::succeeded,
                     terminal);
}

std::string follow_ups_text(const run::Summary& summary, int width) {
  std::string text;
  for (const auto& line :
       base::split(base::join(summary.about(run::Topic::follow_up), "\n"), '\n')) {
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

}  // namespace output
