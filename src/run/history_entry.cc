// SPDX-License-Identifier: Apache-2.0
#include "run/history_entry.h"

#include "base/printable.h"

#include <algorithm>

namespace run {

namespace {

constexpr std::size_t kMaxBytesOfEntryText = 100;
constexpr std::size_t kMaxItemsOfEntryList = 16;
constexpr std::size_t kMaxBytesOfServerList = 8000;

std::string bounded_text(const std::string& text) {
  return base::shortened(base::printable_line(text), kMaxBytesOfEntryText);
}

// Keeps both ends of a long list. A handover needs the newest run.
HistoryEntry::Texts bounded_list(HistoryEntry::Texts list) {
  if (list.size() > kMaxItemsOfEntryList) {
    list.erase(list.begin() + kMaxItemsOfEntryList - 1, list.end() - 1);
    list[kMaxItemsOfEntryList - 2] = "…";
  }
  std::ranges::transform(list, list.begin(), bounded_text);
  return list;
}

// A rollback needs the name of every server, so only their total size is limited.
HistoryEntry::Texts bounded_servers(HistoryEntry::Texts list) {
  constexpr std::size_t kBytesOfPunctuation = 3;
  std::ranges::transform(list, list.begin(), bounded_text);
  std::size_t bytes = 0;
  for (const auto& name : list)
    bytes += name.size() + kBytesOfPunctuation;
  return bytes <= kMaxBytesOfServerList ? std::move(list) : bounded_list(std::move(list));
}

}  // namespace

bool HistoryEntry::is_same_change(const HistoryEntry& other) const {
  return !runs.empty() && !other.runs.empty() && runs.front() == other.runs.front();
}

base::Json to_json(const HistoryEntry& entry) {
  return base::Json::object({{"format", kHistoryFormat},
                             {"runs", bounded_list(entry.runs)},
                             {"cluster", bounded_text(entry.cluster)},
                             {"command", bounded_text(entry.command)},
                             {"started", base::format_time(entry.started)},
                             {"updated", base::format_time(entry.updated)},
                             {"from", bounded_list(entry.from)},
                             {"to", bounded_text(entry.to)},
                             {"digests", bounded_list(entry.digests)},
                             {"servers", bounded_servers(entry.servers)},
                             {"config_backup", bounded_text(entry.config_backup)},
                             {"operators", bounded_list(entry.operators)},
                             {"approvers", bounded_list(entry.approvers)},
                             {"accepted", bounded_list(entry.accepted)},
                             {"result", bounded_text(entry.result)}});
}

base::Result<HistoryEntry> history_entry_from_json(const base::Json& json) {
  const auto format = json["format"].integer();
  if (format > kHistoryFormat)
    return base::Error(base::ErrorCode::refused, "an entry was written by a newer natsctl");
  const auto started = base::parse_time(json["started"].text());
  const auto updated = base::parse_time(json["updated"].text());
  if (format < 1 || !started || !updated || json["runs"].texts().empty())
    return base::Error(base::ErrorCode::invalid, "an entry is invalid");

  const auto text = [&](const char* key) { return bounded_text(json[key].text()); };
  const auto list = [&](const char* key) { return bounded_list(json[key].texts()); };
  return HistoryEntry{.runs = list("runs"),
                      .cluster = text("cluster"),
                      .command = text("command"),
                      .started = *started,
                      .updated = *updated,
                      .from = list("from"),
                      .to = text("to"),
                      .digests = list("digests"),
                      .servers = bounded_servers(json["servers"].texts()),
                      .config_backup = text("config_backup"),
                      .operators = list("operators"),
                      .approvers = list("approvers"),
                      .accepted = list("accepted"),
                      .result = text("result")};
}

}  // namespace run
