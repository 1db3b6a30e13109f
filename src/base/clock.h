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

  // A simulated clock advances when all threads wait. For that, it must know the threads and their waits.
  // The defaults are those of the operating system.

  // Runs `work` concurrently, and returns the function that joins it. Use it through base::Thread.
  virtual std::function<void()> start_thread(std::function<void()> work);

  // Like std::condition_variable_any::wait_until(). Time::max() is no deadline.
  virtual void wait_on(std::condition_variable_any& condition,
                       std::unique_lock<std::mutex>& lock,
                       const std::stop_token& stop,
                       Time deadline,
                       const std::function<bool()>& is_done);
};

// Returns the clock of the operating system, unless another one is injected (injected.h).
Clock& current_clock();

// Like std::jthread, but known to the current clock: the destructor requests a stop and joins.
class Thread {
 public:
  explicit Thread(std::function<void(const std::stop_token&)> work);
  ~Thread();
  Thread(const Thread&) = delete;
  Thread& operator=(const Thread&) = delete;

  // Waits for the end of the work without requesting a stop.
  void join();

 private:
  std::stop_source stop_;
  std::function<void()> join_;
};

}  // namespace base
