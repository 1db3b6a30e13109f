// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <stop_token>

namespace base {

using Time = std::chrono::steady_clock::time_point;

// Injectable time source; tests use tests/support/fake_clock.h. Thread-safe.
class Clock {
 public:
  virtual ~Clock() = default;

  // Monotonic time. Only differences are meaningful, and only within this process.
  virtual Time now() const = 0;

  // Wall-clock time, for journals, reports and expiry dates.
  virtual WallTime wall() const = 0;

  // Blocks for `duration`. Returns false if `stop` is requested first.
  virtual bool wait(nanoseconds duration, const std::stop_token& stop) = 0;

  // A simulated clock advances only when all threads are blocked, so it has to track threads and
  // waits through the methods below. The default implementations use the operating system.

  // Runs `work` on a new thread and returns a function that joins it. Use base::Thread instead of
  // calling this directly.
  virtual std::function<void()> start_thread(std::function<void()> work);

  // Like std::condition_variable_any::wait_until(). Pass Time::max() to wait without a deadline.
  virtual void wait_on(std::condition_variable_any& condition,
                       std::unique_lock<std::mutex>& lock,
                       const std::stop_token& stop,
                       Time deadline,
                       const std::function<bool()>& is_done);
};

// Returns the system clock, unless a different clock has been injected (injected.h).
Clock& current_clock();

// Like std::jthread, but registered with the current clock. The destructor requests a stop and
// joins.
class Thread {
 public:
  explicit Thread(std::function<void(const std::stop_token&)> work);
  ~Thread();
  Thread(const Thread&) = delete;
  Thread& operator=(const Thread&) = delete;

  // Waits for the thread to finish without requesting a stop.
  void join();

 private:
  std::stop_source stop_;
  std::function<void()> join_;
};

}  // namespace base
