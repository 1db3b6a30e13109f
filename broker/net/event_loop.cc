// SPDX-License-Identifier: Apache-2.0
#include "broker/net/event_loop.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

namespace broker {

namespace {

// Max descriptors handled per iteration; the others follow in the next one.
constexpr int kMaxEvents = 128;

thread_local const EventLoop* current_loop = nullptr;

int check_descriptor(int descriptor, const char* what) {
  if (descriptor < 0) throw std::system_error(errno, std::generic_category(), what);
  return descriptor;
}

}  // namespace

EventLoop::EventLoop()
    : epoll_fd_(check_descriptor(::epoll_create1(EPOLL_CLOEXEC), "epoll_create1")),
      wakeup_fd_(check_descriptor(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), "eventfd")) {
  // Edge-triggered: each write wakes the loop again, so the counter need not be read.
  epoll_event event{EPOLLIN | EPOLLET, {nullptr}};
  ::epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, wakeup_fd_, &event);
}

EventLoop::~EventLoop() {
  // Destroying a task may remove handlers or post further tasks.
  while (!posted_.empty())
    std::exchange(posted_, {});
  ::close(wakeup_fd_);
  ::close(epoll_fd_);
}

void EventLoop::run() {
  current_loop = this;
  is_now_cached_ = false;
  while (!stopping_) {
    wait();
    // Tasks run first: a task posted before a peer wrote to a socket runs before those bytes are
    // read. Timers run last: input that arrived in time is read before a timeout fires, and other
    // connections get their output before a paused one resumes.
    run_posted();
    run_ready();
    end_iteration();
    run_due();
    end_iteration();
    is_now_cached_ = false;
  }
  current_loop = nullptr;
}

void EventLoop::stop() {
  post([this] { stopping_ = true; });
}

void EventLoop::post(Task task) {
  bool was_empty = false;
  {
    const std::lock_guard lock(mutex_);
    was_empty = posted_.empty();
    posted_.push_back(std::move(task));
    has_posted_ = true;
  }
  if (was_empty && !is_current()) ::eventfd_write(wakeup_fd_, 1);
}

void EventLoop::run_posted() {
  if (!has_posted_) return;
  std::vector<Task> tasks;
  {
    const std::lock_guard lock(mutex_);
    tasks.swap(posted_);
    has_posted_ = false;
  }
  for (Task& task : tasks)
    std::exchange(task, nullptr)();
}

base::Time EventLoop::now() {
  if (!is_now_cached_) {
    now_ = std::chrono::steady_clock::now();
    is_now_cached_ = true;
  }
  return now_;
}

bool EventLoop::is_current() const {
  return current_loop == this;
}

// ---- descriptors

void EventLoop::watch(int descriptor, EventHandler& handler) {
  epoll_event event{EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET, {&handler}};
  ::epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, descriptor, &event);
}

void EventLoop::unwatch(int descriptor, EventHandler& handler) {
  ::epoll_ctl(epoll_fd_, EPOLL_CTL_DEL, descriptor, nullptr);
  if (std::exchange(handler.rescheduled_, false)) std::erase(rescheduled_, &handler);
  for (Ready& ready : ready_) {
    if (ready.handler == &handler) ready.handler = nullptr;
  }
}

void EventLoop::reschedule(EventHandler& handler) {
  if (!std::exchange(handler.rescheduled_, true)) rescheduled_.push_back(&handler);
}

int EventLoop::poll_timeout() const {
  if (has_posted_ || !rescheduled_.empty()) return 0;
  if (timers_.empty()) return -1;
  const auto remaining = timers_.begin()->first - std::chrono::steady_clock::now();
  const auto milliseconds = std::chrono::ceil<std::chrono::milliseconds>(remaining).count();
  constexpr std::int64_t kMaxSleep = 3'600'000;
  return static_cast<int>(std::clamp<std::int64_t>(milliseconds, 0, kMaxSleep));
}

void EventLoop::wait() {
  std::array<epoll_event, kMaxEvents> events;  // NOLINT(cppcoreguidelines-pro-type-member-init)
  const int count = ::epoll_wait(epoll_fd_, events.data(), kMaxEvents, poll_timeout());
  for (EventHandler* const handler : rescheduled_) {
    handler->rescheduled_ = false;
    ready_.push_back({handler, 0});
  }
  rescheduled_.clear();
  for (int i = 0; i < count; ++i) {
    const auto& event = events[static_cast<std::size_t>(i)];
    ready_.push_back({static_cast<EventHandler*>(event.data.ptr), event.events});
  }
}

void EventLoop::run_ready() {
  // Each entry is checked just before its call, because a handler may unwatch other handlers.
  for (std::size_t i = 0; i < ready_.size(); ++i) {
    const Ready ready = ready_[i];
    if (ready.handler != nullptr) ready.handler->on_ready(ready.events);
  }
  ready_.clear();
}

// ---- the end of an iteration

void EventLoop::on_iteration_end(DeferredTask& task, Phase phase) {
  if (task.registered_) return;
  task.registered_ = true;
  (phase == Phase::mail ? mail_tasks_ : write_tasks_).push_back(&task);
}

void EventLoop::cancel(DeferredTask& task) {
  if (!task.registered_) return;
  task.registered_ = false;
  DeferredTask* const none = nullptr;
  std::replace(mail_tasks_.begin(), mail_tasks_.end(), &task, none);
  std::replace(write_tasks_.begin(), write_tasks_.end(), &task, none);
}

void EventLoop::end_iteration() {
  // A failed write may close a session, which may add tasks to both lists.
  while (!mail_tasks_.empty() || !write_tasks_.empty()) {
    run_all(mail_tasks_);
    run_all(write_tasks_);
  }
}

void EventLoop::run_all(std::vector<DeferredTask*>& list) {
  // Iterates by index, because a task may append further tasks, which also run in this iteration.
  for (std::size_t i = 0; i < list.size(); ++i) {
    DeferredTask* const task = list[i];
    if (task == nullptr) continue;  // canceled
    task->registered_ = false;
    task->on_iteration_end();
  }
  list.clear();
}

// ---- timers

void EventLoop::run_due() {
  while (!timers_.empty() && timers_.begin()->first <= now()) {
    const auto due = timers_.extract(timers_.begin());
    due.mapped().timer->position_ = timers_.end();
    due.mapped().task();
  }
}

Timer::Timer(EventLoop& loop) : loop_(loop), position_(loop.timers_.end()) {}

Timer::~Timer() {
  stop();
}

void Timer::start(base::nanoseconds after, Task task) {
  stop();
  // now() may be outdated in a long iteration.
  const auto at = std::chrono::steady_clock::now() + after;
  position_ = loop_.timers_.emplace(at, EventLoop::Due{this, std::move(task)});
}

void Timer::stop() {
  if (is_running()) loop_.timers_.erase(std::exchange(position_, loop_.timers_.end()));
}

}  // namespace broker
