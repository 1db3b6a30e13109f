// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"

#include <algorithm>

namespace run {

// The time of a run's events: wall-clock time that never goes backwards, because durations are
// computed from it. After the system clock is set back, it continues at the pace of the monotonic
// clock. Not thread-safe.
class EventClock {
 public:
  explicit EventClock(const base::Clock& clock) : clock_(&clock), read_at_(clock.now()) {}

  base::WallTime now() {
    advance_to(clock_->wall());
    return time_;
  }

  // Ensures that now() is not before `time`, such as the time of an event that was read.
  void advance_to(base::WallTime time) {
    const auto steady = clock_->now();
    time_ = std::max<base::WallTime>(time, time_ + (steady - read_at_));
    read_at_ = steady;
  }

 private:
  const base::Clock* clock_;
  base::Time read_at_;
  base::WallTime time_{};
};

}  // namespace run
