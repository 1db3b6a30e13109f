// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/subjects/sublist.h"
#include "broker/subjects/text_hash.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>

namespace broker {

// Usage and size of match caches.
struct MatchCacheStats {
  std::uint64_t lookups = 0;     // lookups, except repeated ones of the same subject
  std::uint64_t hits = 0;        // lookups answered without the sublist
  std::uint64_t subjects = 0;    // cached subjects
  std::uint64_t fanout = 0;      // destinations of all cached subjects
  std::uint64_t max_fanout = 0;  // max destinations of one subject

  void add(const MatchCacheStats& other);
};

// Caches recent matches of one sublist for one thread; valid while the sublist's generation is
// unchanged. Not thread-safe.
class MatchCache {
 public:
  // The cache is cleared when it exceeds either limit: number of subjects, or total Match::effort.
  static constexpr std::size_t kMaxSubjects = 4096;
  static constexpr std::size_t kMaxEffort = 1'000'000;

  explicit MatchCache(const Sublist& sublist) : sublist_(sublist) {}

  // Returns the subscriptions that match `subject`. Valid until the next call.
  const Match& find(std::string_view subject) {
    // Fast path for publishers that repeat a subject: no hash is computed.
    if (last_ != nullptr && sublist_.generation() == generation_ && last_->first == subject)
      return last_->second;
    return look_up(subject);
  }

  MatchCacheStats stats() const;

 private:
  using Matches = std::unordered_map<std::string, Match, TextHash, std::equal_to<>>;

  const Match& look_up(std::string_view subject);

  const Sublist& sublist_;
  std::uint64_t generation_ = 0;
  Matches matches_;
  const Matches::value_type* last_ = nullptr;  // in matches_; null: none
  std::size_t effort_ = 0;                     // total of matches_
  std::uint64_t lookups_ = 0;
  std::uint64_t misses_ = 0;
};

}  // namespace broker
