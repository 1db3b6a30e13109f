// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "base/units.h"

#include <chrono>
#include <functional>
#include <stop_token>
#include <string>

// Waiting. A wait says what it waits for, can be canceled, and keeps the leases of the run alive:
//
//   const auto is_running = [&]() -> Result<bool> { return TRY(pod()).running; };
//   if (!TRY(wait_until({"waiting for Pod nats-0", kStartTimeout}, is_running)))
//     return Error(ErrorCode::timeout, "Pod nats-0 did not start");
//
// The code that knows how to cancel and where to report is far above the code that waits. Each
// thread therefore has a WaitContext, which also applies to its child processes and requests.
namespace base {

// The surroundings of a wait. Several threads may call the functions at the same time.
struct WaitContext {
  Clock* clock = nullptr;             // null: the current clock
  std::stop_token stop = {};          // cancels waits, commands and requests
  std::stop_token stop_cleanup = {};  // replaces `stop` in a CleanupScope
  std::function<void(const std::string& sentence)> on_progress = [](const std::string&) {};
  std::function<void()> keep_alive = [] {};  // renews the leases that are due
};

// Returns the context of this thread's innermost WaitScope, or else the defaults.
const WaitContext& wait_context();

// Sets the context of this thread until the end of the scope. A new thread has the default context.
// To pass a context on, open a scope with it in that thread.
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

// A scope for work that must also happen after a cancellation, such as releasing a lease.
class CleanupScope {
 public:
  CleanupScope();

 private:
  WaitScope scope_;
};

// A scope that changes only where progress is reported.
class ProgressScope {
 public:
  explicit ProgressScope(std::function<void(const std::string& sentence)> on_progress);

 private:
  WaitScope scope_;
};

struct Wait {
  static constexpr nanoseconds kForever = nanoseconds::max();

  std::string progress = {};  // "B: waiting for the server to exit". An empty text is not reported.
  nanoseconds timeout = kForever;
  nanoseconds interval = milliseconds(250);  // the pause between two polls
};

// Polls `is_done` until it returns true. The first poll is immediate, and the last one is at the
// timeout. A wait that lasts for a second reports its progress after each poll. `is_done` may change
// `wait`, for example to say what is still missing.
//
// Returns false after the timeout. Errors: those of `is_done`, and ErrorCode::canceled.
Result<bool> wait_until(const Wait& wait,
                        const std::function<Result<bool>()>& is_done,
                        const WaitContext& context = wait_context());

// Reports progress to the context of this thread, as a wait does.
void report_progress(const std::string& sentence);

// Returns ErrorCode::canceled if the context of this thread is canceled.
Result<void> check_canceled();

}  // namespace base
