// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <stop_token>

namespace base {

// Converts SIGINT, SIGTERM and SIGHUP into stop requests:
//
// 1. The first signal requests a graceful stop. A run continues to its next safe point, and
//    everything else is canceled.
// 2. The second signal requests an immediate stop, unless it is SIGHUP.
// 3. Two seconds later, cleanup is canceled too.
// 4. If an uncancelable call is still blocking three seconds after that, the process exits.
//
// If natsctl is still running half a second after a signal, it prints an acknowledgment to stderr.
// A dedicated thread waits for the signals, so no code runs in a signal handler. Threads started
// later inherit the blocked signal mask.
//
// Create at most one per process, in main() before any other thread starts. Thread-safe.
class Interrupt {
 public:
  static constexpr const char* kHowToStop = "Press Ctrl-C again to stop immediately.";

  explicit Interrupt(int exit_code);  // used if the process is forced to exit
  // Creates an instance that does not handle signals and is triggered only by request_stop(). Any
  // number of these may exist.
  Interrupt();
  ~Interrupt();
  Interrupt(const Interrupt&) = delete;
  Interrupt& operator=(const Interrupt&) = delete;

  // Escalates by one level per call: graceful stop, immediate stop, then cancellation of cleanup.
  void request_stop();

  std::stop_token graceful() const;
  std::stop_token immediate() const;
  std::stop_token cleanup() const;

  // Returns true exactly once after the first signal. The caller must then tell the user that the
  // signal was received.
  bool take_acknowledgment() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace base
