// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <stop_token>

namespace base {

// Converts SIGINT, SIGTERM and SIGHUP into stop requests; SIGHUP never into an immediate one.
// The first signal requests a graceful stop at the
// next safe point (`graceful`), the second an immediate stop (`immediate`). A dedicated thread waits for
// the signals, so no code runs in a signal handler. Threads started later inherit the blocked
// signal mask.
//
// Create at most one per process, in main() before any other thread starts.
class Interrupt {
 public:
  Interrupt();
  ~Interrupt();
  Interrupt(const Interrupt&) = delete;
  Interrupt& operator=(const Interrupt&) = delete;

  std::stop_token graceful() const;
  std::stop_token immediate() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace base
