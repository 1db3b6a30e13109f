// SPDX-License-Identifier: Apache-2.0
#include "base/clock.h"

#include "base/injected.h"

#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

namespace base {

namespace {

class SystemClock final : public Clock {
 public:
  Time now() const override { return std::chrono::steady_clock::now(); }

  WallTime wall() const override { return std::chrono::system_clock::now(); }

  bool wait(nanoseconds duration, const std::stop_token& stop) override {
    std::mutex mutex;
    std::condition_variable_any condition;
    std::unique_lock lock(mutex);
    condition.wait_for(lock, stop, duration, [] { return false; });
    return !stop.stop_requested();
  }
};

}  // namespace

std::function<void()> Clock::start_thread(std::function<void()> work) {
  return [thread = std::make_shared<std::thread>(std::move(work))] { thread->join(); };
}

void Clock::wait_on(std::condition_variable_any& condition,
                    std::unique_lock<std::mutex>& lock,
                    const std::stop_token& stop,
                    Time deadline,
                    const std::function<bool()>& is_done) {
  if (deadline == Time::max()) {
    condition.wait(lock, stop, is_done);
  } else {
    condition.wait_until(lock, stop, deadline, is_done);
  }
}

Clock& current_clock() {
  static Clock* const kSystem =
      new SystemClock();  // never destroyed: threads may wait during exit()
  auto* injected = Injected<Clock>::get();
  return injected != nullptr ? *injected : *kSystem;
}

WallTime wall_now() {
  return current_clock().wall();
}

Thread::Thread(std::function<void(const std::stop_token&)> work)
    : join_(current_clock().start_thread(
          [run = std::move(work), stop = stop_.get_token()] { run(stop); })) {}

Thread::~Thread() {
  stop_.request_stop();
  join();
}

void Thread::join() {
  if (join_) std::exchange(join_, nullptr)();
}

}  // namespace base
