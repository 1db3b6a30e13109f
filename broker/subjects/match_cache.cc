// SPDX-License-Identifier: Apache-2.0
#include "broker/subjects/match_cache.h"

#include <algorithm>

namespace broker {

const Match& MatchCache::look_up(std::string_view subject) {
  // Read before matching: a match may be newer than its generation, but never older.
  const std::uint64_t generation = sublist_.generation();
  if (generation != generation_ || matches_.size() >= kMaxSubjects || effort_ >= kMaxEffort) {
    last_ = nullptr;
    matches_.clear();
    effort_ = 0;
    generation_ = generation;
  }

  ++lookups_;
  auto found = matches_.find(subject);
  if (found == matches_.end()) {
    ++misses_;
    found = matches_.emplace(std::string(subject), sublist_.match(subject)).first;
    effort_ += found->second.effort;
  }
  last_ = &*found;
  return found->second;
}

MatchCacheStats MatchCache::stats() const {
  MatchCacheStats stats{
      .lookups = lookups_, .hits = lookups_ - misses_, .subjects = matches_.size()};
  for (const auto& [subject, match] : matches_) {
    const std::uint64_t fanout = match.plain.size() + match.routes.size() + match.leafs.size() +
                                 match.groups.size() + match.service_imports.size();
    stats.fanout += fanout;
    stats.max_fanout = std::max(stats.max_fanout, fanout);
  }
  return stats;
}

void MatchCacheStats::add(const MatchCacheStats& other) {
  lookups += other.lookups;
  hits += other.hits;
  subjects += other.subjects;
  fanout += other.fanout;
  max_fanout = std::max(max_fanout, other.max_fanout);
}

}  // namespace broker
