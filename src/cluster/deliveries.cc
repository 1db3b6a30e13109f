// SPDX-License-Identifier: Apache-2.0
#include "cluster/deliveries.h"

#include <algorithm>

namespace cluster {

void Deliveries::add(std::uint64_t count, const JetStreamSample& sample) {
  if (count == 0 && !levels_.empty()) {
    levels_.back().kept_until = sample.requested;
    return;
  }
  levels_.push_back(
      {(levels_.empty() ? 0 : levels_.back().total) + count, sample.taken, sample.requested});
  while (levels_.size() > 2 && sample.taken - levels_.front().kept_until > kWindow)
    levels_.pop_front();
}

std::optional<std::uint64_t> Deliveries::at_least(base::Time time) const {
  const auto later = std::ranges::upper_bound(levels_, time, {}, &Level::reached_by);
  return later == levels_.begin() ? std::nullopt : std::optional(std::prev(later)->total);
}

std::optional<std::uint64_t> Deliveries::at_most(base::Time time) const {
  const auto at = std::ranges::lower_bound(levels_, time, {}, &Level::kept_until);
  return at == levels_.end() ? std::nullopt : std::optional(at->total);
}

void Deliveries::note_restart() {
  constexpr double kSecondsBetweenSamples = 2;  // with a margin
  if (!levels_.empty())
    levels_.back().unobserved = static_cast<std::uint64_t>(per_second() * kSecondsBetweenSamples);
}

std::uint64_t Deliveries::unobserved_since(base::Time time) const {
  std::uint64_t count = 0;
  for (const auto& level : levels_)
    count += level.kept_until >= time ? level.unobserved : 0;
  return count;
}

std::uint64_t Deliveries::in_window() const {
  return levels_.empty() ? 0 : levels_.back().total - levels_.front().total;
}

double Deliveries::per_second() const {
  if (levels_.size() < 2) return 0;
  const std::chrono::duration<double> time = levels_.back().reached_by - levels_.front().reached_by;
  return static_cast<double>(in_window()) / std::max(time.count(), 1.0);
}

}  // namespace cluster
