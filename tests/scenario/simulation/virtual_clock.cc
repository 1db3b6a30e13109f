// SPDX-License-Identifier: Apache-2.0
#include "tests/scenario/simulation/virtual_clock.h"

#include <cstdio>
#include <thread>

#include <semaphore.h>

namespace simulation {

namespace {

constexpr base::Time kStart{std::chrono::hours(1)};
constexpr base::Time kEnd = kStart + std::chrono::hours(4);

}  // namespace

struct VirtualClock::Task {
  Task() { ::sem_init(&turn, 0, 0); }

  void resume() { ::sem_post(&turn); }

  void suspend() {
    while (::sem_wait(&turn) != 0) {
    }
  }

  sem_t turn{};
  base::Time deadline{};
  const std::function<bool()>* is_ready = nullptr;
  bool has_ended = false;
};

VirtualClock::VirtualClock() : now_(kStart), running_(std::make_shared<Task>()) {}

base::WallTime VirtualClock::wall() const {
  return base::WallTime(std::chrono::seconds(1798804800)) + (now_ - kStart);
}

bool VirtualClock::wait(base::nanoseconds duration, const std::stop_token& stop) {
  block(now_ + duration, [&] { return stop.stop_requested(); });
  return !stop.stop_requested();
}

std::function<void()> VirtualClock::start_thread(std::function<void()> work) {
  const auto task = unstarted_.emplace_back(std::make_shared<Task>());
  const auto thread = std::make_shared<std::thread>([this, task, run = std::move(work)]() mutable {
    task->suspend();
    std::exchange(run, nullptr)();
    task->has_ended = true;
    const auto next = running_ = take_next();
    next->resume();
  });
  return [this, task, thread] {
    block(base::Time::max(), [&] { return task->has_ended; });
    thread->join();
  };
}

void VirtualClock::wait_on(std::condition_variable_any&,
                           std::unique_lock<std::mutex>& lock,
                           const std::stop_token& stop,
                           base::Time deadline,
                           const std::function<bool()>& is_done) {
  lock.unlock();
  block(deadline, [&] { return stop.stop_requested() || is_done(); });
  lock.lock();
}

void VirtualClock::after(base::nanoseconds delay, std::function<void()> event) {
  events_.emplace(now_ + delay, std::move(event));
}

void VirtualClock::block(base::Time deadline, const std::function<bool()>& is_ready) {
  const auto self = waiting_.emplace_back(running_);
  self->deadline = deadline;
  self->is_ready = &is_ready;
  const auto next = running_ = take_next();
  if (next == self) return;
  next->resume();
  self->suspend();
}

VirtualClock::TaskPtr VirtualClock::take_next() {
  for (;;) {
    while (!events_.empty() && events_.begin()->first <= now_)
      events_.extract(events_.begin()).mapped()();
    if (!unstarted_.empty()) {
      auto task = unstarted_.front();
      unstarted_.pop_front();
      return task;
    }
    auto earliest = events_.empty() ? base::Time::max() : events_.begin()->first;
    for (auto at = waiting_.end(); at != waiting_.begin();) {
      const auto& task = **--at;
      earliest = std::min(earliest, task.deadline);
      if (task.deadline > now_ && !(*task.is_ready)()) continue;
      auto ready = *at;
      waiting_.erase(at);
      return ready;
    }
    now_ = earliest;
    if (now_ > kEnd) {
      std::fputs("the simulation does not end: its threads wait for each other, or forever\n",
                 stderr);
      std::abort();
    }
  }
}

}  // namespace simulation
