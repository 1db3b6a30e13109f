// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <cstdint>
#include <deque>
#include <optional>

namespace cluster {

// Tracks a consumer's delivery count over time, based on samples from its leaders.
class Deliveries {
 public:
  static constexpr base::nanoseconds kWindow = std::chrono::seconds(30);  // history retained

  void add(std::uint64_t count, const JetStreamSample& sample);

  // These functions return a lower and an upper bound on the delivery count at `time`, or nullopt
  // if the retained samples do not cover that time.
  std::optional<std::uint64_t> at_least(base::Time time) const;
  std::optional<std::uint64_t> at_most(base::Time time) const;

  // An in-memory consumer's delivery count resets when its server restarts. note_restart() records
  // such a restart, and unobserved_since() returns how many deliveries after `time` may be missing
  // from the count.
  void note_restart();
  std::uint64_t unobserved_since(base::Time time) const;

  std::uint64_t in_window() const;
  double per_second() const;

 private:
  struct Level {
    std::uint64_t total = 0;
    base::Time reached_by;
    base::Time kept_until;
    std::uint64_t unobserved = 0;  // possibly uncounted deliveries after this level
  };

  std::deque<Level> levels_;
};

}  // namespace cluster
