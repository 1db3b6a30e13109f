// SPDX-License-Identifier: Apache-2.0
#include "output/history_text.h"

#include "base/text.h"

#include <algorithm>

#include <fmt/format.h>

namespace output {

namespace {

std::string date_and_minute(base::WallTime time) {
  const auto text = base::format_time(time);
  return fmt::format("{} {} UTC", text.substr(0, 10), text.substr(11, 5));
}

// A change that has stopped lists the servers that it has touched, if it is an upgrade. Any other lists
// all that are needed to finish or undo it.
bool lists_planned_servers(const run::HistoryEntry& entry) {
  return entry.result == run::kUnfinishedResult ||
         (!entry.has_succeeded() &&
          (entry.command == run::kRollbackCommand || run::changes_config(entry)));
}

std::string change_text(const std::string& headline,
                        const std::vector<ChangeFact>& facts,
                        const Terminal& terminal) {
  auto text = terminal.paint(Color::bold, headline) + "\n";
  for (const auto& fact : facts)
    text += wrap_after(fmt::format("  {:<9} ", fact.label), fact.text, terminal.width);
  return text;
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

std::vector<run::HistoryEntry> changes_by_number(const run::ClusterHistory& history) {
  auto entries = history.entries;
  std::ranges::stable_sort(
      entries, {}, [&](const auto& entry) { return history.number_of(entry); });
  return entries;
}

std::string history_text(const run::ClusterHistory& history,
                         const std::vector<run::OutsideChange>& outside,
                         const Terminal& terminal) {
  std::string text;
  for (const auto& entry : changes_by_number(history)) {
    auto facts = facts_of_change(entry);
    if (!entry.servers.empty())
      facts.push_back(
          {lists_planned_servers(entry) ? "planned" : "servers", base::join(entry.servers, ", ")});
    if (entry.runs.size() == 1) facts.push_back({"run", entry.runs.front()});
    text += change_text(fmt::format("change {}  {}  {}  {}  {}",
                                    history.number_of(entry),
                                    date_and_minute(entry.started),
                                    entry.command,
                                    describe_versions(entry),
                                    entry.result),
                        facts,
                        terminal);
  }
  for (const auto& [from, to, servers] : outside) {
    text +=
        change_text(fmt::format("without a run  {} → {}  by runbook or by other means", from, to),
                    {{"servers", base::join(servers, ", ")}},
                    terminal);
  }
  return text;
}

}  // namespace output
