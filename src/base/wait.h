// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "base/units.h"

#include <chrono>
#include <functional>
#include <stop_token>
#include <string>

// Polling with timeouts. Every wait reports its progress, can be canceled, and keeps the run's
// leases alive:
//
//   const auto is_running = [&]() -> Result<bool> { return TRY(pod()).running; };
//   if (!TRY(wait_until({"waiting for Pod nats-0", kStartTimeout}, is_running)))
//     return Error(ErrorCode::timeout, "Pod nats-0 did not start");
//
// Cancellation and progress reporting are set up far up the call stack from the code that waits.
// Each thread therefore has a WaitContext, which also applies to its child processes and requests.
namespace base {

// The clock, stop tokens and callbacks that a wait uses. The callbacks may be invoked concurrently.
struct WaitContext {
  Clock* clock = nullptr;             // defaults to current_clock()
  std::stop_token stop = {};          // cancels waits, commands and requests
  std::stop_token stop_cleanup = {};  // used instead of `stop` in a CleanupScope
  std::function<void(const std::string& sentence)> on_progress = [](const std::string&) {};
  std::function<void()> keep_alive = [] {};  // renews the leases that are due
};

// Returns the context set by this thread's innermost WaitScope, or the default context if there is
// no WaitScope.
const WaitContext& wait_context();

// Sets the current thread's context until the end of the scope. New threads start with the default
// context; to propagate a context, open a WaitScope in the new thread.
class WaitScope {
 public:
  explicit WaitScope(WaitContext context);
  ~WaitScope();
  WaitScope(const WaitScope&) = delete;
  WaitScope& operator=(const WaitScope&) = delete;

 private:
  const WaitContext context_;
  const WaitContext* const outer_;
};

// A scope for work that must run even after cancellation, such as releasing a lease.
class CleanupScope {
 public:
  CleanupScope();

 private:
  WaitScope scope_;
};

// Redirects this thread's progress messages to `on_progress` until the end of the scope.
class ProgressScope {
 public:
  explicit ProgressScope(std::function<void(const std::string& sentence)> on_progress);

 private:
  WaitScope scope_;
};

struct Wait {
  static constexpr nanoseconds kForever = nanoseconds::max();

  std::string progress = {};  // e.g. "B: waiting for the server to exit"; not reported if empty
  nanoseconds timeout = kForever;
  nanoseconds interval = milliseconds(250);  // delay between polls
  // For something that usually happens at once: the delay starts at a tenth of `interval`, and doubles.
  bool starts_fast = false;
};

// Polls `is_done` until it returns true. The first poll is immediate, and the last happens at the
// timeout. After one second, progress is reported after every poll. `is_done` may modify `wait`,
// for example to update the progress message.
//
// Returns false on timeout, ErrorCode::canceled on cancellation, or any error from `is_done`.
Result<bool> wait_until(const Wait& wait,
                        const std::function<Result<bool>()>& is_done,
                        const WaitContext& context = wait_context());

// Reports progress through the current thread's WaitContext.
void report_progress(const std::string& sentence);

// Returns ErrorCode::canceled if the current thread's WaitContext has been canceled.
Result<void> check_canceled();

}  // namespace base
