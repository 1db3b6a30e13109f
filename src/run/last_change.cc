// SPDX-License-Identifier: Apache-2.0
#include "run/last_change.h"

#include "base/first_few.h"
#include "base/text.h"

#include <algorithm>

#include <fmt/format.h>

namespace run {

namespace {

constexpr std::size_t kMaxMembersOfHistory = 3;

const HistoryEntry* last_change_in(const HistoryCopy& copy) {
  const auto last = std::find_if(copy.entries.rbegin(), copy.entries.rend(), [](const auto& entry) {
    return entry.changes_version() || changes_config(entry);
  });
  return last == copy.entries.rend() ? nullptr : &*last;
}

bool ends_with_change(const HistoryCopy& copy, const HistoryEntry& change) {
  const auto* last = last_change_in(copy);
  return last != nullptr && is_same_claim(*last, change);
}

// Returns the last change of the most copies, or nullptr.
const HistoryEntry* find_commonest_last_change(const ClusterHistory& history) {
  const HistoryEntry* commonest = nullptr;
  std::ptrdiff_t most = 0;
  for (const auto& copy : history.copies) {
    const auto* last = last_change_in(copy);
    if (last == nullptr) continue;
    const auto count = std::ranges::count_if(
        history.copies, [&](const auto& other) { return ends_with_change(other, *last); });
    if (count <= most) continue;
    most = count;
    commonest = last;
  }
  return commonest;
}

// Returns whether the copy has only missed `change`, which did not concern its servers.
bool is_merely_behind(const ClusterHistory& history,
                      const HistoryCopy& copy,
                      const HistoryEntry& change) {
  if (std::ranges::find_first_of(copy.members, change.servers) != copy.members.end()) return false;
  const auto* last = last_change_in(copy);
  return last == nullptr || std::ranges::any_of(history.copies, [&](const HistoryCopy& other) {
           return ends_with_change(other, change) && other.find(*last) != nullptr;
         });
}

std::string describe_claim(const HistoryEntry& entry) {
  const auto versions = " " + base::join(entry.from, ", ") + " → " + entry.to;
  return fmt::format(
      "the {}{} (run {})", entry.command, entry.changes_version() ? versions : "", entry.runs[0]);
}

base::Error disagreement_error(const ClusterHistory& history,
                               const HistoryEntry& change,
                               const HistoryCopy& other) {
  std::vector<std::string> members;
  for (const auto& copy : history.copies) {
    if (ends_with_change(copy, change))
      members.insert(members.end(), copy.members.begin(), copy.members.end());
  }
  const auto* last = last_change_in(other);
  return {base::ErrorCode::refused,
          fmt::format("the servers disagree about the last change\nOn {}, it is {}.\nOn {}, {}.",
                      base::first_few(members, kMaxMembersOfHistory),
                      describe_claim(change),
                      base::first_few(other.members, kMaxMembersOfHistory),
                      !other.is_readable ? "the history cannot be read"
                      : last == nullptr  ? "none is recorded"
                                         : "it is " + describe_claim(*last))};
}

base::Result<void> check_history_dates(const ClusterHistory& history, base::WallTime now) {
  for (const auto& copy : history.copies) {
    const auto* last = last_change_in(copy);
    const auto date = last == nullptr ? now : std::max(last->started, last->updated);
    if (date <= now + kMaxClockSkew) continue;
    return base::Error(
        base::ErrorCode::refused,
        fmt::format("the history on {} dates {} in the future, at {}\nEither a "
                    "clock is wrong, or the history has been edited.",
                    base::first_few(copy.members, kMaxMembersOfHistory),
                    describe_claim(*last),
                    base::format_time(std::chrono::floor<std::chrono::seconds>(date))));
  }
  return {};
}

}  // namespace

base::Result<HistoryEntry> find_last_change(const ClusterHistory& history, base::WallTime now) {
  TRY(check_history_dates(history, now));
  const auto* claim = find_commonest_last_change(history);
  if (claim == nullptr) {
    return base::Error(base::ErrorCode::not_found,
                       "natsctl has recorded no upgrade or reload on these servers");
  }

  auto change = history.merge(*claim);
  const auto agrees = [&](const HistoryCopy& copy) { return ends_with_change(copy, change); };
  const bool is_alone = std::ranges::count_if(history.copies, agrees) == 1;
  for (const auto& copy : history.copies) {
    if (!agrees(copy) && (is_alone || !is_merely_behind(history, copy, change)))
      return disagreement_error(history, change, copy);
  }
  return change;
}

base::Result<HistoryEntry> find_numbered_change(const ClusterHistory& history,
                                                std::int64_t number) {
  bool is_listed = false;
  std::vector<HistoryEntry> agreed;
  for (const auto& claim : history.entries) {
    if (history.number_of(claim) != number) continue;
    is_listed = true;
    const auto change = history.merge(claim);
    const auto agrees = [&](const HistoryCopy& copy) {
      return copy.find(change) != nullptr && copy.annotations_of(change).number == number;
    };
    const auto agrees_if_touched = [&](const HistoryCopy& copy) {
      return agrees(copy) ||
             std::ranges::find_first_of(copy.members, change.servers) == copy.members.end();
    };
    if (std::ranges::count_if(history.copies, agrees) >= (history.copies.size() == 1 ? 1 : 2) &&
        std::ranges::all_of(history.copies, agrees_if_touched))
      agreed.push_back(change);
  }
  if (agreed.size() == 1) return agreed.front();
  if (is_listed)
    return base::Error(base::ErrorCode::refused,
                       fmt::format("the servers disagree about change {}", number));
  return base::Error(
      base::ErrorCode::not_found,
      fmt::format("the history has no change {}; natsctl runs CLUSTER lists the numbers", number));
}

}  // namespace run
