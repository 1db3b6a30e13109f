// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace actions {

// Sequences stored as ascending ranges, since a replica may be missing millions.
class SequenceSet {
 public:
  void add(std::uint64_t sequence);  // in ascending order

  bool empty() const { return count_ == 0; }

  std::uint64_t size() const { return count_; }

  // Returns e.g. "131 messages (sequence 7, 131 to 260)".
  std::string describe() const;

 private:
  std::vector<std::pair<std::uint64_t, std::uint64_t>> ranges_;
  std::size_t count_ = 0;
};

}  // namespace actions
