// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/read_schedule.h"

#include <algorithm>

namespace actions {

namespace {

constexpr std::uint64_t kMessagesPerRange = 32;
constexpr std::size_t kMaxNewRanges = 32;  // per batch
// The server queues the responses, and they share its routes with the applications.
constexpr std::size_t kBytesPerBatch = std::size_t{2} << 20U;

}  // namespace

ReadSchedule::ReadSchedule(std::uint64_t first, std::uint64_t last) {
  if (first <= last) unread_.push_back({first, std::min(last, kNone - 1)});
}

std::vector<std::uint64_t> ReadSchedule::next_batch(std::size_t max_requests) {
  const auto size = std::clamp<std::size_t>(max_requests, 1, batch_size_);
  std::vector<std::uint64_t> sequences;
  std::size_t new_ranges = 0;
  std::size_t expected_bytes = 0;
  for (std::size_t i = 0; i < unread_.size() && i < size && expected_bytes < kBytesPerBatch; ++i) {
    const auto [first, last, bytes] = unread_[i];
    sequences.push_back(first);
    expected_bytes += bytes;
    if ((last - first) / kMessagesPerRange < mean_distance_ || new_ranges == kMaxNewRanges)
      continue;
    ++new_ranges;
    unread_[i].last = first + kMessagesPerRange * mean_distance_ - 1;
    unread_.insert(unread_.begin() + static_cast<std::ptrdiff_t>(i) + 1,
                   {unread_[i].last + 1, last, bytes});
  }
  return sequences;
}

std::vector<std::size_t> ReadSchedule::advance(std::span<const Response> responses) {
  std::vector<std::size_t> kept;
  std::uint64_t covered = 0;
  std::uint64_t gap_end = 0;  // the ranges that follow have no message below it
  for (std::size_t i = 0; i < unread_.size(); ++i) {
    auto& range = unread_[i];
    if (i >= responses.size()) {
      range.first = std::max(range.first, gap_end);
      continue;
    }
    const auto [sequence, bytes] = responses[i];
    range.bytes = bytes;
    gap_end = std::max(gap_end, sequence);
    if (sequence <= range.last) kept.push_back(i);
    const auto next = std::min(sequence, range.last) + 1;
    covered += next - range.first;
    range.first = next;
  }
  std::erase_if(unread_, [](const Range& range) { return range.first > range.last; });

  mean_distance_ = std::max<std::uint64_t>(1, covered / std::max<std::size_t>(1, kept.size()));
  batch_size_ = 2 * responses.size();
  return kept;
}

}  // namespace actions
