// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <thread>

namespace broker {

// Delivers INT, TERM, HUP, USR1 and USR2 as function calls. A dedicated thread waits for them, so
// that no code runs in signal handlers. Ignores SIGPIPE.
//
// Create one per process, in main, before any other thread: threads started later inherit the
// blocked signals.
class Signals {
 public:
  // `handler` runs on the dedicated signal thread and should post any work to another thread.
  explicit Signals(std::function<void(int)> handler);
  ~Signals();  // handler() is not called afterwards
  Signals(const Signals&) = delete;
  Signals& operator=(const Signals&) = delete;

 private:
  std::function<void(int)> handler_;
  std::atomic<bool> is_stopping_{false};
  std::thread thread_;
};

// Go's name of a signal: "user defined signal 2".
std::string signal_name(int number);

}  // namespace broker
