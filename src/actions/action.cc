// SPDX-License-Identifier: Apache-2.0
#include "actions/action.h"

#include "platform/fact_cache.h"

#include <utility>

namespace actions {

StepResult with_evidence(base::Result<void> result, Evidence evidence, const std::string& server) {
  using enum base::ErrorCode;
  if (result) return {};
  const auto code = result.error().code;
  if (code == timeout || code == canceled || code == inconclusive) return result;
  return Failure(std::move(result).error(), evidence, server);
}

StepResult OutsideRun::wait_until_safe_to_stop() {
  return plan_.is_member(step_.node) ? needs_run() : StepResult();
}

base::Error OutsideRun::needs_run() const {
  return {base::ErrorCode::refused, step_.id + " is only possible in a run"};
}

base::Result<bool> Context::wait_until(const base::Wait& wait,
                                       const std::function<base::Result<bool>()>& is_done) const {
  auto context = base::wait_context();
  context.clock = &clock;
  context.stop = stop;
  bool has_waited = false;
  const auto is_done_in_time = [&]() -> base::Result<bool> {
    if (deadline && clock.now() >= *deadline)
      return base::Error(base::ErrorCode::canceled, "the deadline has passed");
    if (std::exchange(has_waited, true)) platform::invalidate_cached_facts();
    return is_done();
  };
  return base::wait_until(wait, is_done_in_time, context);
}

base::Result<void> Context::pause(base::nanoseconds duration) const {
  const auto never = [] { return false; };
  TRY(wait_until({.timeout = duration, .interval = std::chrono::seconds(30)}, never));
  return {};
}

base::Result<cluster::SystemAccount*> Context::system() const {
  if (auto* system = poller.system()) return system;
  return base::Error(base::ErrorCode::refused, "natsctl has no access to the system account");
}

}  // namespace actions
