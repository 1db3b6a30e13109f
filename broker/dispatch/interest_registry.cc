// SPDX-License-Identifier: Apache-2.0
#include "broker/dispatch/interest_registry.h"

#include <algorithm>

namespace broker {

namespace {

bool is_propagated_to_routes(InterestSource::Kind kind) {
  return kind == InterestSource::Kind::client || kind == InterestSource::Kind::leaf;
}

}  // namespace

std::int32_t InterestRegistry::count(const Entry& entry, std::string_view origin) {
  std::int32_t members = origin.empty() ? entry.clients : 0;
  for (const SourceCount& item : entry.others) {
    if (is_propagated_to_routes(item.source.kind) && item.source.origin == origin)
      members += item.members;
  }
  return members;
}

std::int32_t InterestRegistry::count_all(const Entry& entry) {
  std::int32_t members = entry.clients;
  for (const SourceCount& item : entry.others)
    members += is_propagated_to_routes(item.source.kind) ? item.members : 0;
  return members;
}

std::string InterestRegistry::only_origin(const Entry& entry) {
  if (entry.clients > 0) return {};
  std::string only;
  for (const SourceCount& item : entry.others) {
    if (!is_propagated_to_routes(item.source.kind)) continue;
    const std::string& origin = item.source.origin;
    if (origin.empty() || (!only.empty() && only != origin)) return {};
    only = origin;
  }
  return only;
}

std::int32_t& InterestRegistry::members_of(Entry& entry, const InterestSource& source) {
  if (source.kind == InterestSource::Kind::client) return entry.clients;
  for (SourceCount& item : entry.others) {
    if (item.source == source) return item.members;
  }
  return entry.others.emplace_back(SourceCount{source}).members;
}

void InterestRegistry::add(const Account& account,
                           std::string_view subject,
                           std::string_view queue,
                           const InterestSource& source,
                           std::int32_t members) {
  const std::lock_guard lock(mutex_);
  const KeyView key(account.index(), subject, queue);
  auto found = entries_.lower_bound(key);
  if (found == entries_.end() || KeyView(found->first) != key)
    found = entries_.try_emplace(found, Key(key), Entry{&account});
  change(found->second, found->first, source, members);
}

void InterestRegistry::remove(const Account& account,
                              std::string_view subject,
                              std::string_view queue,
                              const InterestSource& source,
                              std::int32_t members) {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(KeyView(account.index(), subject, queue));
  if (found == entries_.end()) return;
  change(found->second, found->first, source, -members);
  if (found->second.clients == 0 && found->second.others.empty()) entries_.erase(found);
}

void InterestRegistry::change(Entry& entry,
                              const Key& key,
                              const InterestSource& source,
                              std::int32_t by) {
  const std::string only = only_origin(entry);
  std::int32_t& members = members_of(entry, source);
  by = std::max(by, -members);
  members += by;
  std::erase_if(entry.others, [](const SourceCount& item) { return item.members == 0; });
  if (by == 0) return;

  const auto& [index, subject, queue] = key;
  for (const ChangeListenerEntry& registration : change_listeners_) {
    if (registration.only == nullptr || registration.only == entry.account)
      registration.listener->on_change({*entry.account, subject, queue, source, by});
  }

  if (!is_propagated_to_routes(source.kind)) return;
  for (const ListenerEntry& registration : interest_listeners_) {
    switch (registration.origins) {
      case Origins::separate:
        notify(registration,
               key,
               entry,
               {count(entry, source.origin), by, source.origin, source.origin});
        break;
      case Origins::if_unique:
        notify(registration, key, entry, {count_all(entry), by, only_origin(entry), only});
        break;
      case Origins::merged:
        notify(registration, key, entry, {count_all(entry), by, {}, {}});
        break;
    }
  }
}

void InterestRegistry::notify(const ListenerEntry& registration,
                              const Key& key,
                              const Entry& entry,
                              const CountChange& step) {
  const auto& [index, subject, queue] = key;
  const auto& [now, by, origin, before] = step;
  const bool begins = now == by;
  const bool ends = now == 0;
  const bool renamed = !begins && !ends && origin != before;
  if (renamed || ends)
    registration.listener->on_interest({entry.account, subject, queue, 0, before});
  if (!ends && (renamed || begins || !queue.empty()))
    registration.listener->on_interest({entry.account, subject, queue, now, origin});
}

void InterestRegistry::append_interests(const Key& key,
                                        const Entry& entry,
                                        Origins origins,
                                        std::vector<Interest>& interests) {
  const bool is_separate = origins == Origins::separate;
  const auto append = [&](std::int32_t members, std::string origin) {
    const auto& [index, subject, queue] = key;
    if (members > 0)
      interests.push_back({entry.account, subject, queue, members, std::move(origin)});
  };
  append(is_separate ? count(entry, {}) : count_all(entry),
         origins == Origins::if_unique ? only_origin(entry) : std::string());
  if (!is_separate) return;

  std::vector<std::string_view> seen;
  for (const SourceCount& item : entry.others) {
    const std::string& origin = item.source.origin;
    if (origin.empty() || std::ranges::contains(seen, origin)) continue;
    seen.emplace_back(origin);
    append(count(entry, origin), origin);
  }
}

void InterestRegistry::add_listener(InterestListener& listener,
                                    Origins origins,
                                    const std::function<void(const Interest&)>& callback) {
  const std::lock_guard lock(mutex_);
  for_each_reported(origins, callback);
  interest_listeners_.push_back({&listener, origins});
}

void InterestRegistry::add_listener(InterestListener& listener, Origins origins) {
  add_listener(
      listener, origins, [&](const Interest& interest) { listener.on_interest(interest); });
}

void InterestRegistry::remove_listener(InterestListener& listener) {
  const std::lock_guard lock(mutex_);
  std::erase_if(interest_listeners_,
                [&](const ListenerEntry& each) { return each.listener == &listener; });
}

void InterestRegistry::add_listener(ChangeListener& listener, const Account* only) {
  const std::lock_guard lock(mutex_);
  const InterestSource clients;
  for (const auto& [key, entry] : entries_) {
    if (only != nullptr && only != entry.account) continue;
    const auto& [index, subject, queue] = key;
    if (entry.clients > 0)
      listener.on_change({*entry.account, subject, queue, clients, entry.clients});
    for (const SourceCount& item : entry.others)
      listener.on_change({*entry.account, subject, queue, item.source, item.members});
  }
  change_listeners_.push_back({&listener, only});
}

void InterestRegistry::remove_listener(ChangeListener& listener) {
  const std::lock_guard lock(mutex_);
  std::erase_if(change_listeners_,
                [&](const ChangeListenerEntry& each) { return each.listener == &listener; });
}

void InterestRegistry::each(Origins origins,
                            const std::function<void(const Interest&)>& callback) const {
  const std::lock_guard lock(mutex_);
  for_each_reported(origins, callback);
}

std::vector<Interest> InterestRegistry::all(Origins origins) const {
  std::vector<Interest> interests;
  each(origins, [&](const Interest& interest) { interests.push_back(interest); });
  return interests;
}

void InterestRegistry::for_each_reported(
    Origins origins, const std::function<void(const Interest&)>& callback) const {
  std::vector<Interest> reported;
  for (const auto& [key, entry] : entries_) {
    reported.clear();
    append_interests(key, entry, origins, reported);
    for (const Interest& interest : reported)
      callback(interest);
  }
}

}  // namespace broker
