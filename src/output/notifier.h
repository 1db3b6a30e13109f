// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "run/journal.h"
#include "run/run_state.h"

#include <atomic>
#include <chrono>
#include <deque>
#include <stop_token>
#include <string>
#include <thread>

namespace output {

// Posts the notifications of a run to a webhook (notification.h). It reads the journal on a thread of
// its own, so it cannot delay the run. The posts keep their order. One that fails is repeated, with
// growing pauses, so the webhook may receive it twice. The URL is in no message (I21).
class Notifier {
 public:
  struct Timing {
    base::nanoseconds post = std::chrono::seconds(5);  // timeout of one attempt
    base::nanoseconds first_pause = std::chrono::milliseconds(500);
    base::nanoseconds finish = std::chrono::seconds(8);
  };

  // Posts the events that are written to the journal from now on.
  Notifier(std::string url, const run::fs::path& journal, Timing timing);

  // Call it once, after the last event. Waits for the remaining posts, for at most Timing::finish.
  // The WaitContext of the thread cancels that. The error says how many were not delivered, and why.
  base::Result<void> finish();

 private:
  void follow(const std::stop_token& stop);
  void read_journal();
  bool post_first();

  const std::string url_;
  const Timing timing_;
  std::atomic<bool> is_finishing_ = false;
  std::atomic<bool> is_done_ = false;
  // These belong to the thread until it has ended.
  run::JournalReader reader_;
  run::RunState state_;
  std::deque<std::string> waiting_;
  int rejections_ = 0;                   // of the first waiting post
  std::size_t dropped_ = 0;              // posts that the webhook has rejected for good
  std::string failure_ = "no response";  // the last one
  std::jthread thread_;
};

}  // namespace output
