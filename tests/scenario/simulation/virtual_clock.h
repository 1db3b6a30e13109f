// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"

#include <deque>
#include <map>
#include <vector>

namespace simulation {

// Virtual time for code with threads. Only one thread runs at a time, until it waits. The next one is a thread that
// has not started yet, or else the last one that began to wait and can continue. When all wait, the time jumps to
// the earliest deadline. So a run is deterministic, and an hour of waiting costs nothing.
//
// A thread must not wait while it holds a mutex that another thread needs. Only the thread that has created the
// clock and those of start_thread() may use it.
class VirtualClock final : public base::Clock {
 public:
  VirtualClock();

  base::Time now() const override { return now_; }

  base::WallTime wall() const override;  // starts at 2027-01-01 12:00 UTC
  bool wait(base::nanoseconds duration, const std::stop_token& stop) override;
  std::function<void()> start_thread(std::function<void()> work) override;
  void wait_on(std::condition_variable_any& condition,
               std::unique_lock<std::mutex>& lock,
               const std::stop_token& stop,
               base::Time deadline,
               const std::function<bool()>& is_done) override;

  // Schedules an event, which must not wait.
  void after(base::nanoseconds delay, std::function<void()> event);

 private:
  struct Task;
  using TaskPtr = std::shared_ptr<Task>;

  void block(base::Time deadline, const std::function<bool()>& is_ready);
  TaskPtr take_next();

  base::Time now_;
  TaskPtr running_;
  std::deque<TaskPtr> unstarted_;
  std::vector<TaskPtr> waiting_;
  std::multimap<base::Time, std::function<void()>> events_;
};

}  // namespace simulation
