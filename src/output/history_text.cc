// SPDX-License-Identifier: Apache-2.0
#include "output/history_text.h"

#include "base/text.h"

#include <fmt/format.h>

namespace output {

namespace {

std::string date_and_minute(base::WallTime time) {
  const auto text = base::format_time(time);
  return fmt::format("{} {} UTC", text.substr(0, 10), text.substr(11, 5));
}

}  // namespace

std::vector<ChangeFact> facts_of_change(const run::HistoryEntry& entry) {
  std::vector<ChangeFact> facts = {{"operator", base::join(entry.operators, ", ")},
                                   {"approver", base::join(entry.approvers, ", ")}};
  for (const auto& digest : entry.digests)
    facts.push_back({"digest", digest});
  facts.push_back({"accepted", base::join(entry.accepted, ", ")});
  if (entry.runs.size() > 1) facts.push_back({"handover", base::join(entry.runs, " → ")});
  std::erase_if(facts, [](const auto& fact) { return fact.text.empty(); });
  return facts;
}

std::string describe_versions(const run::HistoryEntry& entry) {
  return entry.changes_version() ? base::join(entry.from, ", ") + " → " + entry.to : entry.to;
}

std::string describe_history_entry(const run::HistoryEntry& entry) {
  return fmt::format("{}{} by {}, started {}",
                     entry.command,
                     entry.changes_version() ? " " + describe_versions(entry) : "",
                     base::join(entry.operators, " and "),
                     date_and_minute(entry.started));
}

std::string history_text(const std::vector<run::HistoryEntry>& entries, const Terminal& terminal) {
  std::string text;
  for (const auto& entry : entries) {
    const auto headline = fmt::format("{}  {}  {}  {}",
                                      date_and_minute(entry.started),
                                      entry.command,
                                      describe_versions(entry),
                                      entry.result);
    text += terminal.paint(Color::bold, headline) + "\n";
    auto facts = facts_of_change(entry);
    if (!entry.servers.empty()) facts.push_back({"servers", base::join(entry.servers, ", ")});
    if (entry.runs.size() == 1) facts.push_back({"run", entry.runs.front()});
    for (const auto& fact : facts)
      text += wrap_after(fmt::format("  {:<9} ", fact.label), fact.text, terminal.width);
  }
  return text;
}

}  // namespace output
