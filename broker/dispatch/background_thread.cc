// SPDX-License-Identifier: Apache-2.0
#include "broker/dispatch/background_thread.h"

namespace broker {

BackgroundThread::~BackgroundThread() {
  stop();
}

void BackgroundThread::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopped_ = true;  // no thread is added after this
  }
  // Notifies run() through task_available_.
  for (std::jthread& thread : threads_)
    thread.request_stop();
  threads_.clear();
}

void BackgroundThread::submit(std::function<void()> task, const std::string& origin) {
  const std::lock_guard lock(mutex_);
  if (stopped_) return;
  auto& queue = tasks_[origin];
  if (queue.empty()) ready_origins_.push(origin);
  queue.push(std::move(task));
  if (++queued_ > idle_ && threads_.size() < max_threads_)
    threads_.emplace_back([this](const std::stop_token& stop) { run(stop); });
  task_available_.notify_one();
}

void BackgroundThread::run(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (true) {
    ++idle_;
    const bool has_task = task_available_.wait(lock, stop, [&] { return !ready_origins_.empty(); });
    --idle_;
    if (!has_task || stop.stop_requested()) return;
    const std::function<void()> task = pop_task();
    lock.unlock();
    task();
    lock.lock();
  }
}

std::function<void()> BackgroundThread::pop_task() {
  const std::string origin = std::move(ready_origins_.front());
  ready_origins_.pop();
  const auto queue = tasks_.find(origin);
  auto task = std::move(queue->second.front());
  queue->second.pop();
  --queued_;
  if (queue->second.empty()) {
    tasks_.erase(queue);
  } else {
    ready_origins_.push(origin);
  }
  return task;
}

}  // namespace broker
