// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "commands/settings.h"

#include <functional>
#include <optional>
#include <stop_token>
#include <thread>

namespace commands {

// Asks the run to stop on a signal, at the deadline, or on a control request from another process.
// Polls on its own thread.
class StopConditions {
 public:
  StopConditions(const Settings& settings,
                 base::Clock& clock,
                 std::optional<base::nanoseconds> time_limit,
                 std::function<bool()> has_request);
  ~StopConditions();
  StopConditions(const StopConditions&) = delete;
  StopConditions& operator=(const StopConditions&) = delete;

  // Returns a token that is triggered by the first signal, the deadline or a control request.
  std::stop_token graceful() const { return graceful_.get_token(); }

  std::optional<base::Time> deadline() const { return deadline_; }

 private:
  std::stop_source graceful_;
  std::optional<base::Time> deadline_;
  std::stop_callback<std::function<void()>> on_signal_;
  std::optional<base::Thread> wait_thread_;
};

}  // namespace commands
