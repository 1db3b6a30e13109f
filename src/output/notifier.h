// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "run/path_reader.h"
#include "run/run_state.h"

#include <atomic>
#include <chrono>
#include <deque>
#include <stop_token>
#include <string>
#include <thread>

namespace output {

// Posts a run's notifications to a webhook, in order (notification.h). Reads the journal on its own
// thread, so it cannot delay the run. Failed posts are retried with backoff, so the webhook may
// receive duplicates. The URL never appears in messages (invariant I21).
class Notifier {
 public:
  struct Timing {
    base::nanoseconds post = std::chrono::seconds(5);  // timeout of one attempt
    base::nanoseconds first_pause = std::chrono::milliseconds(500);
    base::nanoseconds finish = std::chrono::seconds(8);
  };

  // Starts a background thread that posts newly written journal events to `url`.
  Notifier(std::string url, const run::fs::path& journal, Timing timing);

  // Waits up to Timing::finish for pending notifications to be sent. Call once, after the last
  // event. The calling thread's WaitContext can cancel the wait. On failure, the error states how
  // many notifications were not delivered, and why.
  base::Result<void> finish();

 private:
  void follow(const std::stop_token& stop);
  void read_journal();
  bool post_first();

  const std::string url_;
  const Timing timing_;
  std::atomic<bool> is_finishing_ = false;
  std::atomic<bool> is_done_ = false;
  // Accessed only by the background thread until it is joined.
  run::PathReader reader_;
  run::RunState state_;
  std::deque<std::string> waiting_;
  int rejections_ = 0;                   // times the oldest queued post was rejected
  std::size_t dropped_ = 0;              // posts that the webhook rejected permanently
  std::string failure_ = "no response";  // the most recent error
  std::jthread thread_;
};

}  // namespace output
