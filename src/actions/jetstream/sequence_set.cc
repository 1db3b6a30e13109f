// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/sequence_set.h"

#include "base/first_few.h"
#include "base/text.h"

#include <algorithm>

#include <fmt/core.h>

namespace actions {

void SequenceSet::add(std::uint64_t sequence) {
  if (ranges_.empty() || ranges_.back().second + 1 != sequence)
    ranges_.emplace_back(sequence, sequence);
  ranges_.back().second = sequence;
  ++count_;
}

std::string SequenceSet::describe() const {
  constexpr std::size_t kMaxRanges = 5;
  std::vector<std::string> texts;
  for (std::size_t i = 0; i < std::min(kMaxRanges, ranges_.size()); ++i) {
    const auto [first, last] = ranges_[i];
    texts.push_back(first == last ? std::to_string(first) : fmt::format("{} to {}", first, last));
  }
  return fmt::format("{} (sequence {})",
                     base::count_of(count_, "message"),
                     base::first_few(texts, kMaxRanges, ranges_.size()));
}

}  // namespace actions
