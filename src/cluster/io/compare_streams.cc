// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/compare_streams.h"

#include "base/wait.h"

namespace cluster {

namespace {

bool has_two_samples(const Snapshot& now) {
  return std::ranges::all_of(now.nodes, [](const auto& node) {
    return !node.second.jetstream || node.second.jetstream_before;
  });
}

// Returns whether the same replica is missing messages in both results.
bool is_same_damage(const Damage& earlier, const Damage& later) {
  return std::ranges::any_of(earlier.lacking,
                             [&](const auto& one) { return later.lacking.contains(one.first); });
}

// Keeps the streams not yet known to be equal, updated with their latest result.
void merge_later(Comparison& comparison, const Comparison& later) {
  Comparison merged;
  const auto keep = [&](const std::string& key, const Damage* earlier) {
    const auto damage = later.damages.find(key);
    if (earlier && earlier->is_shifted) {
      merged.damages[key] = *earlier;
    } else if (earlier && damage != later.damages.end() &&
               is_same_damage(*earlier, damage->second)) {
      merged.damages[key] = damage->second;
    } else if (const auto unknown = later.unknown.find(key); unknown != later.unknown.end()) {
      merged.unknown.insert(*unknown);
    } else if (damage != later.damages.end()) {
      merged.unknown[key] = {.damage = damage->second};
    }
  };
  for (const auto& [key, damage] : comparison.damages)
    keep(key, &damage);
  for (const auto& [key, compared] : comparison.unknown)
    keep(key, compared.damage ? &*compared.damage : nullptr);
  comparison = std::move(merged);
}

}  // namespace

Comparison compare_streams(Poller& poller,
                           const ComparisonContext& run,
                           base::nanoseconds timeout,
                           const std::function<bool(const std::string&)>& is_selected) {
  // A busy server may be slow to apply its log.
  constexpr base::nanoseconds kTimeoutIfTruncated = std::chrono::seconds(5);
  constexpr base::nanoseconds kTimeoutIfUnknown = base::milliseconds(900);
  const auto latest = poller.cached();
  auto comparison = compare_streams(has_two_samples(latest) ? latest : poller.fetch(), run);
  const auto is_unintended = [&](const auto& one) {
    return is_selected && !is_selected(one.first);
  };
  std::erase_if(comparison.damages, is_unintended);
  std::erase_if(comparison.unknown, is_unintended);
  const auto started = base::current_clock().now();
  std::map<std::string, base::Time> damaged_since;
  const auto is_decided = [&] {
    const auto time = base::current_clock().now();
    std::erase_if(damaged_since,
                  [&](const auto& one) { return !comparison.damages.contains(one.first); });
    bool waits = !comparison.unknown.empty() && time - started < kTimeoutIfUnknown;
    for (const auto& [key, compared] : comparison.unknown)
      waits |= compared.damage.has_value();  // the next poll confirms or clears it
    for (const auto& [key, damage] : comparison.damages) {
      const auto needed =
          damage.truncated.empty() ? timeout : std::max(timeout, kTimeoutIfTruncated);
      waits |= time - damaged_since.try_emplace(key, time).first->second < needed;
    }
    return !waits;
  };
  bool is_first = true;
  const auto polls_until_decided = [&] {
    if (!std::exchange(is_first, false))
      merge_later(comparison, compare_streams(poller.fetch(), run));
    return is_decided();
  };
  // On cancellation or timeout, use the result of the last poll.
  static_cast<void>(base::wait_until(
      {.timeout = 2 * std::max(timeout, kTimeoutIfTruncated), .interval = base::milliseconds(300)},
      polls_until_decided));
  return comparison;
}

}  // namespace cluster
