// SPDX-License-Identifier: Apache-2.0
#include "controller/evictions.h"

#include "base/units.h"

#include <algorithm>
#include <utility>

namespace controller {

namespace {

constexpr base::nanoseconds kMinEvictionLifetime = std::chrono::seconds(90);
constexpr base::nanoseconds kMaxRetryInterval = std::chrono::hours(1);
constexpr base::nanoseconds kRenewalInterval =
    std::chrono::seconds(15);  // limits the writes that requests can cause

// Returns whether a request at this time belongs to the eviction.
bool is_same_eviction(const Eviction& eviction, bool is_drain, base::WallTime time) {
  return time < eviction.expires && (eviction.is_drain || !is_drain);
}

}  // namespace

bool Evictions::request(const std::string& uid, bool is_drain, base::WallTime now) {
  const std::lock_guard lock(mutex_);
  std::erase_if(evictions_,
                [&](const auto& one) { return now - one.second.expires > kMaxRetryInterval; });
  auto& eviction = evictions_.try_emplace(uid, Eviction{now, now, now}).first->second;
  const base::nanoseconds interval = now - eviction.last;
  const auto expires = now + std::max({limit_,
                                       kMinEvictionLifetime,
                                       interval <= kMaxRetryInterval ? 2 * interval : limit_});
  if (!is_same_eviction(eviction, is_drain, now)) {
    eviction = {now, now, expires, is_drain};
    has_new_eviction_ = true;
  } else if (interval >= kRenewalInterval) {
    eviction.last = now;
    eviction.expires = expires;
  }
  return now - eviction.first >= limit_;
}

void Evictions::cancel(const std::string& uid, base::WallTime now) {
  const std::lock_guard lock(mutex_);
  evictions_[uid] = {now, now, now};
}

std::optional<Eviction> Evictions::pending(const std::string& uid, base::WallTime now) const {
  const std::lock_guard lock(mutex_);
  const auto at = evictions_.find(uid);
  return at != evictions_.end() && now < at->second.expires ? std::optional(at->second)
                                                            : std::nullopt;
}

bool Evictions::take_new_eviction_flag() {
  const std::lock_guard lock(mutex_);
  return std::exchange(has_new_eviction_, false);
}

base::Json Evictions::merge(const std::string& uid, const base::Json& stored) {
  const std::lock_guard lock(mutex_);
  const auto first = base::parse_time(stored["first"].text());
  const auto last = base::parse_time(stored["last"].text());
  const auto expires = base::parse_time(stored["expires"].text());
  if (first && last && expires) {
    Eviction older{*first, *last, *expires, stored["drain"].boolean()};
    auto& newer = evictions_.try_emplace(uid, older).first->second;
    if (newer.last < older.last) std::swap(newer, older);
    if (is_same_eviction(older, newer.is_drain, newer.first))
      newer.first = std::min(newer.first, older.first);
  }

  if (!evictions_.contains(uid)) return {};
  const auto& eviction = evictions_.at(uid);
  return base::Json::object({{"first", base::format_time(eviction.first)},
                             {"last", base::format_time(eviction.last)},
                             {"expires", base::format_time(eviction.expires)},
                             {"drain", eviction.is_drain}});
}

}  // namespace controller
