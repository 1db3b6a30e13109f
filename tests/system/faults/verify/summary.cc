// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/verify/summary.h"

#include "base/text.h"

#include <algorithm>

namespace verify {

namespace {

// Returns the text after the first `label`; nothing if there is none.
std::optional<std::string> text_after(std::string_view text, std::string_view label) {
  const auto at = text.find(label);
  if (at == std::string_view::npos) return std::nullopt;
  return std::string(text.substr(at + label.size()));
}

std::string first_word(const std::string& text) {
  return text.substr(0, text.find_first_of(" ,;\n"));
}

std::optional<base::nanoseconds> duration_after(std::string_view text, std::string_view label) {
  auto word = first_word(text_after(text, label).value_or(""));
  if (word.ends_with('.')) word.pop_back();
  const auto duration = base::parse_duration(word);
  return duration ? std::optional(*duration) : std::nullopt;
}

// "12:18:10  B  restarting". A log message has milliseconds.
bool is_progress_line(const std::string& line) {
  return line.size() > 8 && line[2] == ':' && line[5] == ':' && line[8] == ' ';
}

// "✓ A 24s   ✗ B"
void read_marks(const std::string& line, Summary& summary) {
  if (!line.starts_with("✓ ") && !line.starts_with("✗ ")) return;
  for (auto rest = text_after(line, "✗ "); rest; rest = text_after(*rest, "✗ "))
    summary.failed_servers.insert(first_word(*rest));
}

// "APP/JOBS, APP/ORDERS and 3 more"
void read_streams(std::string list, Summary& summary) {
  if (const auto more = text_after(list, " and ")) {
    if (const auto count = base::parse_int(first_word(*more)))
      summary.unnamed_streams += static_cast<std::size_t>(*count);
    list.resize(list.find(" and "));
  }
  for (const auto& name : base::split(list, ','))
    summary.offline_streams.emplace(base::trim(name));
}

// Returns the command of the first option that starts with one of the labels. It follows the colon,
// or is on the next line.
std::string command_after(const std::vector<std::string>& lines,
                          const std::vector<std::string_view>& labels) {
  for (auto line = lines.begin(); line != lines.end(); ++line) {
    const auto rest = text_after(*line, ":");
    if (!rest ||
        std::ranges::none_of(labels, [&](const auto& label) { return line->starts_with(label); }))
      continue;
    const bool is_on_next_line = base::trim(*rest).empty() && line + 1 != lines.end();
    return std::string(base::trim(is_on_next_line ? *(line + 1) : *rest));
  }
  return {};
}

}  // namespace

Summary read_summary(std::string_view output) {
  auto lines = base::split(output, '\n');
  lines.erase(lines.begin(), std::find_if(lines.rbegin(), lines.rend(), is_progress_line).base());

  Summary summary;
  for (const auto& line : lines) {
    read_marks(line, summary);
    for (const auto* label : {"Streams that are offline: ", "Streams without a leader: "}) {
      if (const auto list = text_after(line, label)) read_streams(*list, summary);
    }
  }

  const auto text = base::join(lines, "\n");
  summary.offline_for = duration_after(text, "offline for up to ");
  summary.leaderless_for = duration_after(text, "had no leader for at least ");
  summary.silent_for = duration_after(text, "did not respond for up to ");
  summary.unobserved_for = duration_after(text, "could not see the cluster for ");
  for (const auto* refusal :
       {"was not reverted", "was not rolled back", "was not recovered", "cannot be reached"})
    summary.refuses_recovery |= text.find(refusal) != std::string::npos;
  summary.command_to_continue = command_after(
      lines, {"To continue", "To keep waiting", "To retry once fixed", "To start again"});
  summary.asks_to_repeat = std::ranges::any_of(lines, [](const std::string& line) {
    return line.starts_with("Resolve ") && line.ends_with("run this command again.");
  });
  summary.command_to_accept = command_after(lines, {"To accept the risk"});
  return summary;
}

std::vector<Decision> read_decisions(std::string_view log) {
  std::vector<Decision> decisions;
  for (const auto& line : base::split(log, '\n')) {
    const auto response = text_after(line, "decision: response=");
    if (!response) continue;
    if (const auto time = base::parse_time(first_word(line)))
      decisions.push_back({*time, first_word(*response)});
  }
  return decisions;
}

}  // namespace verify
