// SPDX-License-Identifier: Apache-2.0
#include "base/wait.h"

#include <algorithm>
#include <utility>

namespace base {

namespace {

// Shorter waits are common, so they report no progress.
constexpr nanoseconds kSilentWait = std::chrono::seconds(1);

thread_local const WaitContext* innermost_context = nullptr;

WaitContext cleanup_context() {
  auto context = wait_context();
  context.stop = context.stop_cleanup;
  return context;
}

Error canceled() {
  return {ErrorCode::canceled, "stopped on request"};
}

WaitContext reporting_to(std::function<void(const std::string&)> on_progress) {
  auto context = wait_context();
  context.on_progress = std::move(on_progress);
  return context;
}

}  // namespace

// The default context is never destroyed, because threads may wait during exit().
const WaitContext& wait_context() {
  static const auto* const kDefaults = new WaitContext();
  return innermost_context != nullptr ? *innermost_context : *kDefaults;
}

WaitScope::WaitScope(WaitContext context)
    : context_(std::move(context)), outer_(std::exchange(innermost_context, &context_)) {}

WaitScope::~WaitScope() {
  innermost_context = outer_;
}

CleanupScope::CleanupScope() : scope_(cleanup_context()) {}

ProgressScope::ProgressScope(std::function<void(const std::string&)> on_progress)
    : scope_(reporting_to(std::move(on_progress))) {}

Result<bool> wait_until(const Wait& wait,
                        const std::function<Result<bool>()>& is_done,
                        const WaitContext& context) {
  auto& clock = context.clock != nullptr ? *context.clock : current_clock();
  const auto started = clock.now();
  for (;;) {
    if (TRY(is_done())) return true;
    // The poll may have failed only because it was canceled, which must not count as a timeout.
    if (context.stop.stop_requested()) return canceled();
    const nanoseconds waited = clock.now() - started;
    if (waited >= wait.timeout) return false;
    context.keep_alive();
    if (waited >= kSilentWait && !wait.progress.empty()) context.on_progress(wait.progress);
    const auto interval =
        wait.starts_fast ? std::min(wait.interval / 10 + waited, wait.interval) : wait.interval;
    if (!clock.wait(std::min(interval, wait.timeout - waited), context.stop)) return canceled();
  }
}

void report_progress(const std::string& sentence) {
  wait_context().on_progress(sentence);
}

Result<void> check_canceled() {
  if (wait_context().stop.stop_requested()) return canceled();
  return {};
}

}  // namespace base
