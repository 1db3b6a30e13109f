// SPDX-License-Identifier: Apache-2.0
#include "run/cluster_history.h"

#include "base/lease_check.h"
#include "base/text.h"
#include "platform/for_each_node_parallel.h"
#include "playbook/reload.h"

#include <algorithm>
#include <functional>
#include <mutex>
#include <set>

namespace run {

namespace {

constexpr int kMaxHistorySwaps = 3;

struct HistoryLine {
  std::string text;
  base::Result<StoredChange> change;
};

std::vector<HistoryLine> parse_history(std::string_view document) {
  document.remove_prefix(document.size() - std::min(document.size(), kMaxHistoryBytes));
  std::vector<HistoryLine> lines;
  for (auto& line : base::split(document, '\n')) {
    if (line.empty()) continue;
    const auto json = base::Json::parse(line);
    lines.push_back({std::move(line), stored_change_from_json(json ? *json : base::Json())});
  }
  return lines;
}

// Calls `work` in parallel, once for each store. Returns the errors by member.
std::map<std::string, base::Error> for_each_history_store(
    const plan::Plan& plan,
    platform::Executors& executors,
    const std::vector<std::string>& skipped,
    const std::function<base::Result<void>(const plan::Node&, platform::RecordStore&)>& work) {
  std::set<std::string> stores;
  std::vector<const plan::Node*> nodes;
  for (const auto& node : plan.nodes) {
    const auto* store = executors.at(node.name)->history();
    if (store != nullptr && stores.insert(store->name()).second &&
        !std::ranges::contains(skipped, node.name))
      nodes.push_back(&node);
  }

  std::mutex mutex;
  std::map<std::string, base::Error> errors;
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    const base::LeaseExemption exemption;
    const auto done = work(node, *executors.at(node.name)->history());
    const std::lock_guard lock(mutex);
    if (!done) errors.emplace(node.name, done.error());
  });
  return errors;
}

// `stored` is what the caller has read. The store is read again only if it has changed since.
base::Result<void> change_history(platform::RecordStore& store,
                                  platform::StoredRecord stored,
                                  const std::function<std::string(std::string)>& change) {
  for (int attempt = 0; attempt < kMaxHistorySwaps; ++attempt) {
    if (attempt > 0) stored = TRY(store.read());
    const auto text = change(stored.text);
    if (text == stored.text || TRY(store.replace(stored.revision, text))) return {};
  }
  return base::Error(base::ErrorCode::refused, "another natsctl keeps changing it");
}

// A server that was down has an earlier state of the change. The clocks of two operators may differ.
bool is_earlier_state(const HistoryEntry& one, const HistoryEntry& other) {
  return std::pair(one.runs.size(), one.updated) < std::pair(other.runs.size(), other.updated);
}

// Copies that contradict each other result in several entries.
void merge_into(std::vector<HistoryEntry>& entries, const HistoryEntry& entry) {
  const auto same =
      std::ranges::find_if(entries, [&](const auto& one) { return is_same_claim(one, entry); });
  if (same == entries.end()) return entries.push_back(entry);
  if (is_earlier_state(*same, entry)) *same = entry;
}

// One copy cannot make the numbers jump.
std::int64_t next_change_number(const ClusterHistory& history) {
  std::int64_t next = 1;
  std::set<std::int64_t> taken;
  for (const auto& entry : history.entries) {
    const auto number = history.number_of(entry);
    taken.insert(number);
    if (history.is_confirmed(entry)) next = std::max(next, number + 1);
  }
  while (taken.contains(next))
    ++next;
  return next;
}

// Every machine derives the same numbers, and the next change stores them.
void number_earlier_changes(ClusterHistory& history) {
  auto entries = history.entries;
  std::ranges::stable_sort(entries, {}, &HistoryEntry::started);
  for (const auto& entry : entries) {
    auto number = history.number_of(entry);
    if (number == 0) number = next_change_number(history);
    for (auto& copy : history.copies) {
      const auto own = copy.annotations.find(entry.runs.front());
      if (own != copy.annotations.end() && own->second.number == 0) own->second.number = number;
    }
  }
}

std::string with_change_numbers(const std::string& document, const ClusterHistory& history) {
  std::string text;
  for (auto& [line, change] : parse_history(document)) {
    if (change && change->annotations.number == 0) {
      change->annotations.number = history.number_of(change->entry);
      line = to_json(*change).dump();
    }
    text += line + "\n";
  }
  return text;
}

// A store gets only what concerns its own members.
ChangeAnnotations annotate_for_copy(const HistoryCopy& copy,
                                    const HistoryEntry& entry,
                                    const PreviousBuilds& builds) {
  ChangeAnnotations annotations;
  for (const auto& member : copy.members) {
    if (annotations.previous.version.empty() && builds.contains(member))
      annotations.previous = builds.at(member);
    if (entry.result == kUnfinishedResult && std::ranges::contains(entry.servers, member))
      annotations.planned.push_back(member);
  }
  return annotations;
}

struct ReadHistory {
  ClusterHistory history;
  std::map<std::string, base::Error> errors;                // by member
  std::map<std::string, platform::StoredRecord> documents;  // by store
};

ReadHistory read_history_copies(const plan::Plan& plan,
                                platform::Executors& executors,
                                const std::vector<std::string>& skipped) {
  std::mutex mutex;
  std::map<std::string, platform::StoredRecord> documents;  // by store
  auto errors = for_each_history_store(
      plan,
      executors,
      skipped,
      [&](const plan::Node&, platform::RecordStore& store) -> base::Result<void> {
        auto stored = TRY(store.read());
        const std::lock_guard lock(mutex);
        documents[store.name()] = std::move(stored);
        return {};
      });

  ClusterHistory history;
  std::set<std::string> problems;
  for (const auto& [node, error] : errors)
    problems.insert(node + ": " + error.what);
  std::map<std::string, HistoryCopy> copies;  // by store
  for (const auto& node : plan.nodes) {
    if (const auto* store = executors.at(node.name)->history())
      copies[store->name()].members.push_back(node.name);
  }
  for (auto& [store, copy] : copies) {
    copy.is_readable = documents.contains(store);
    for (const auto& [line, change] : parse_history(documents[store].text)) {
      if (!change) {
        problems.insert(store + ": " + change.error().what);
        continue;
      }
      merge_into(history.entries, copy.entries.emplace_back(change->entry));
      copy.annotations[change->entry.runs.front()] = change->annotations;
    }
    history.copies.push_back(std::move(copy));
  }
  std::ranges::stable_sort(history.entries, {}, &HistoryEntry::updated);
  history.problems.assign(problems.begin(), problems.end());
  number_earlier_changes(history);
  return {std::move(history), std::move(errors), std::move(documents)};
}

}  // namespace

bool is_same_claim(const HistoryEntry& one, const HistoryEntry& other) {
  return one.is_same_change(other) && one.command == other.command && one.from == other.from &&
         one.to == other.to && one.config_backup == other.config_backup;
}

bool changes_config(const HistoryEntry& entry) {
  return entry.command == playbook::kReload || !entry.config_backup.empty();
}

const HistoryEntry* HistoryCopy::find(const HistoryEntry& claim) const {
  const auto found =
      std::ranges::find_if(entries, [&](const auto& entry) { return is_same_claim(entry, claim); });
  return found == entries.end() ? nullptr : &*found;
}

ChangeAnnotations HistoryCopy::annotations_of(const HistoryEntry& change) const {
  const auto found =
      change.runs.empty() ? annotations.end() : annotations.find(change.runs.front());
  return found == annotations.end() ? ChangeAnnotations() : found->second;
}

std::int64_t ClusterHistory::number_of(const HistoryEntry& change) const {
  std::map<std::int64_t, int> votes;
  for (const auto& copy : copies) {
    if (const auto number = copy.annotations_of(change).number; number > 0) ++votes[number];
  }
  const auto most =
      std::ranges::max_element(votes, {}, [](const auto& vote) { return vote.second; });
  return most == votes.end() ? 0 : most->first;
}

const HistoryCopy* ClusterHistory::copy_of(const std::string& member) const {
  const auto found = std::ranges::find_if(
      copies, [&](const auto& copy) { return std::ranges::contains(copy.members, member); });
  return found == copies.end() ? nullptr : &*found;
}

bool ClusterHistory::is_confirmed(const HistoryEntry& claim) const {
  const auto count =
      std::ranges::count_if(copies, [&](const auto& copy) { return copy.find(claim) != nullptr; });
  return count >= (copies.size() == 1 ? 1 : 2);
}

HistoryEntry ClusterHistory::merge(const HistoryEntry& claim) const {
  auto merged = claim;
  for (const auto& copy : copies) {
    if (const auto* own = copy.find(claim); own != nullptr && is_earlier_state(merged, *own))
      merged = *own;
  }
  for (const auto& copy : copies) {
    const auto* own = copy.find(claim);
    if (own == nullptr) continue;
    for (const auto& member : copy.members) {
      if (!std::ranges::contains(own->servers, member))
        std::erase(merged.servers, member);
      else if (!std::ranges::contains(merged.servers, member))
        merged.servers.push_back(member);
    }
  }
  return merged;
}

std::optional<HistoryEntry> ClusterHistory::find_run(const std::string& run) const {
  const auto has_run = [&](const auto& entry) { return std::ranges::contains(entry.runs, run); };
  // A copy must not attach the run to another change either.
  for (const auto& copy : copies) {
    const auto own = std::ranges::find_if(copy.entries, has_run);
    if (own == copy.entries.end()) continue;
    const auto count = std::ranges::count_if(copies, [&](const HistoryCopy& other) {
      const auto* same = other.find(*own);
      return same != nullptr && has_run(*same);
    });
    if (count > 1 || copies.size() == 1) return merge(*own);
  }
  return std::nullopt;
}

std::vector<HistoryEntry> ClusterHistory::changes_after(const HistoryEntry& change,
                                                        const std::string& member) const {
  const auto* copy = copy_of(member);
  if (copy == nullptr) return {};
  const auto& all = copy->entries;
  const auto own =
      std::ranges::find_if(all, [&](const auto& entry) { return entry.is_same_change(change); });
  std::vector<HistoryEntry> later;
  for (auto entry = all.begin(); entry != all.end(); ++entry) {
    // If the change is no longer listed, only the clocks can tell.
    const bool is_later = own == all.end() ? entry->started > change.started : entry > own;
    if (is_later && std::ranges::contains(entry->servers, member)) later.push_back(*entry);
  }
  return later;
}

std::string with_history_entry(const std::string& document,
                               const HistoryEntry& entry,
                               ChangeAnnotations annotations) {
  auto lines = parse_history(document);
  for (const auto& [line, change] : lines) {
    if (!change || !change->entry.is_same_change(entry)) continue;
    const auto& stored = change->annotations;
    if (stored.number > 0) annotations.number = stored.number;
    if (!stored.previous.version.empty()) annotations.previous = stored.previous;
    if (!stored.planned.empty()) annotations.planned = stored.planned;
  }
  std::erase_if(lines, [&](const HistoryLine& line) {
    return line.change ? line.change->entry.is_same_change(entry)
                       : line.change.error().code != base::ErrorCode::refused;
  });
  const StoredChange change{entry, std::move(annotations)};
  lines.push_back({to_json(change).dump(), change});
  const auto last_upgrade = std::find_if(lines.rbegin(), lines.rend(), [](const auto& line) {
    return line.change && line.change->entry.changes_version();
  });

  // A rollback needs that entry, however many restarts have followed.
  const bool has_upgrade = last_upgrade != lines.rend();
  std::size_t count = has_upgrade ? 1 : 0;
  std::size_t bytes = has_upgrade ? last_upgrade->text.size() + 1 : 0;
  std::string text;
  for (auto line = lines.rbegin(); line != lines.rend(); ++line) {
    if (line != last_upgrade) {
      bytes += line->text.size() + 1;
      if (++count > kMaxHistoryEntries || bytes > kMaxHistoryBytes) continue;
    }
    text.insert(0, line->text + "\n");
  }
  return text;
}

base::Result<ClusterHistory> read_history(const plan::Plan& plan, platform::Executors& executors) {
  auto [history, errors, documents] = read_history_copies(plan, executors, {});
  if (!errors.empty() && std::ranges::none_of(history.copies, &HistoryCopy::is_readable))
    return errors.begin()->second;
  return std::move(history);
}

std::map<std::string, base::Error> write_history(const plan::Plan& plan,
                                                 platform::Executors& executors,
                                                 const std::vector<HistoryEntry>& entries,
                                                 const std::vector<std::string>& skipped,
                                                 const PreviousBuilds& builds) {
  const auto read = read_history_copies(plan, executors, skipped);
  const auto& history = read.history;
  std::vector<std::int64_t> numbers;
  auto next = next_change_number(history);
  for (const auto& entry : entries) {
    const auto known = history.number_of(entry);
    numbers.push_back(known > 0 ? known : next++);
  }

  const auto add_entries = [&](const HistoryCopy& copy, std::string text) {
    text = with_change_numbers(text, history);
    for (std::size_t i = 0; i < entries.size(); ++i) {
      auto annotations =
          annotate_for_copy(copy, entries[i], i + 1 == entries.size() ? builds : PreviousBuilds());
      annotations.number = numbers[i];
      text = with_history_entry(text, entries[i], std::move(annotations));
    }
    return text;
  };
  return for_each_history_store(
      plan,
      executors,
      skipped,
      [&](const plan::Node& node, platform::RecordStore& store) -> base::Result<void> {
        if (read.errors.contains(node.name)) return read.errors.at(node.name);
        return change_history(store,
                              read.documents.at(store.name()),
                              std::bind_front(add_entries, *history.copy_of(node.name)));
      });
}

base::Result<void> erase_history(platform::Executor& executor) {
  auto* store = executor.history();
  if (store == nullptr) return {};
  auto stored = TRY(store->read());
  return change_history(
      *store, std::move(stored), [](const std::string&) { return std::string(); });
}

}  // namespace run
