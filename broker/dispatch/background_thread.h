// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <queue>
#include <stop_token>
#include <string>
#include <thread>
#include <unordered_map>
#include <vector>

namespace broker {

// Thread pool for blocking or expensive work such as bcrypt, which would delay all connections of a
// worker.
//
// Thread-safe: submit(). Tasks run concurrently on the threads of the pool.
class BackgroundThread {
 public:
  explicit BackgroundThread(unsigned threads = 1) : max_threads_(threads) {}

  ~BackgroundThread();  // finishes running tasks, drops queued ones

  // Queues a task. Tasks are grouped by `origin` and the groups are served round-robin, so that one
  // busy submitter cannot starve the others.
  void submit(std::function<void()> task, const std::string& origin = {});

  // Waits for running tasks and drops queued ones. Tasks submitted afterwards are also dropped.
  void stop();

 private:
  void run(const std::stop_token& stop);
  std::function<void()>
  pop_task();  // removes the next task; requires the lock and a non-empty queue

  const unsigned max_threads_;
  std::mutex mutex_;
  std::condition_variable_any task_available_;
  // Queued tasks by origin; no queue is empty. This and all following members are guarded by
  // mutex_.
  std::unordered_map<std::string, std::queue<std::function<void()>>> tasks_;
  std::queue<std::string> ready_origins_;  // origins with queued tasks, in round-robin order
  std::size_t queued_ = 0;                 // number of queued tasks
  std::size_t idle_ = 0;                   // number of idle threads
  bool stopped_ = false;
  std::vector<std::jthread> threads_;  // started on demand
};

}  // namespace broker
