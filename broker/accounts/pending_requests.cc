// SPDX-License-Identifier: Apache-2.0
#include "broker/accounts/pending_requests.h"

#include "broker/subjects/subject.h"

namespace broker {

void PendingRequests::add(std::string_view reply, Entry entry) {
  const std::lock_guard lock(mutex_);
  entries_[std::string(reply)].push_back(std::move(entry));
  count_.store(entries_.size(), std::memory_order_relaxed);
}

void PendingRequests::remove(std::string_view reply, std::string_view subject) {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(reply);
  if (found == entries_.end()) return;
  std::erase_if(found->second, [&](const Entry& entry) { return entry.subject == subject; });
  if (found->second.empty()) entries_.erase(found);
  count_.store(entries_.size(), std::memory_order_relaxed);
}

std::vector<std::string> PendingRequests::replies(std::string_view filter) const {
  std::vector<std::string> found;
  const std::lock_guard lock(mutex_);
  if (!has_wildcard(filter)) {
    if (entries_.contains(filter)) found.emplace_back(filter);
    return found;
  }
  for (const auto& [reply, entries] : entries_) {
    if (matches(filter, reply)) found.push_back(reply);
  }
  return found;
}

std::vector<PendingRequests::Entry> PendingRequests::take(const std::string& reply) {
  std::vector<Entry> entries;
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(reply);
  if (found == entries_.end()) return entries;
  entries = std::move(found->second);
  entries_.erase(found);
  count_.store(entries_.size(), std::memory_order_relaxed);
  return entries;
}

}  // namespace broker
