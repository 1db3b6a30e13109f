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
// 3. Two seconds later, the clean-up is canceled too.
// 4. If a call that cannot be canceled still blocks three seconds after that, the process exits.
//
// If natsctl still runs half a second after a signal, a line on stderr acknowledges it. A dedicated
// thread waits for the signals, so no code runs in a signal handler. Threads started later inherit
// the blocked signal mask.
//
// Create at most one per process, in main() before any other thread starts. Thread-safe.
class Interrupt {
 public:
  static constexpr const char* kHowToStop = "Press Ctrl-C again to stop immediately.";

  explicit Interrupt(int exit_code);  // for step 4
  // Leaves the signals alone, so there may be several. Only request_stop() triggers it.
  Interrupt();
  ~Interrupt();
  Interrupt(const Interrupt&) = delete;
  Interrupt& operator=(const Interrupt&) = delete;

  // Takes the next of the steps 1 to 3.
  void request_stop();

  std::stop_token graceful() const;
  std::stop_token immediate() const;
  std::stop_token cleanup() const;

  // Returns true once, after the first signal. The caller then acknowledges it in its own words.
  bool take_acknowledgment() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace base
