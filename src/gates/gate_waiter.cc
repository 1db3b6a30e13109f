// SPDX-License-Identifier: Apache-2.0
#include "gates/gate_waiter.h"

#include "base/wait.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace gates {

namespace {

constexpr base::nanoseconds kPollInterval = std::chrono::milliseconds(250);
// While all conditions are met, an earlier sample cannot end the wait any sooner.
constexpr base::nanoseconds kStablePollInterval = std::chrono::milliseconds(500);

}  // namespace

std::string GateResult::sentence(const playbook::Gate& gate) const {
  if (end == End::passed) return "passed after " + base::format_duration(took);
  if (end == End::failed) return failure;
  auto cause = main_cause(results);
  if (cause.text.empty())
    cause.text = "the cluster was not stable for " + base::format_duration(gate.stable_for);
  if (end == End::canceled) return "canceled: " + cause.text;
  return fmt::format(
      "timed out after {}: {}", base::format_duration(gate.timeout), cause.with_hint());
}

base::Result<void> GateResult::status(const playbook::Gate& gate) const {
  using base::ErrorCode;
  if (end == End::passed) return {};
  const auto code = end == End::timed_out ? ErrorCode::timeout
                    : end == End::failed  ? ErrorCode::io
                                          : ErrorCode::canceled;
  return with_risks(base::Error(code, sentence(gate)), results);
}

// Returns since when the gate's conditions have been met according to the previous wait.
std::optional<base::Time> GateWaiter::stable_since(const GateRequest& request) {
  const auto period = next_.find(request.step.id);
  const bool is_recent = period != next_.end() && clock_.now() - period->second.until <=
                                                      request.plan.policy.gates.max_sample_age;
  const auto since = is_recent ? std::optional(period->second.since) : std::nullopt;
  if (!is_recent) next_.clear();
  return since;
}

GateResult GateWaiter::wait(const GateRequest& request) {
  using End = GateResult::End;
  const auto& gate = *request.step.gate;
  const auto started = clock_.now();
  const auto earlier = stable_since(request);
  bool is_met = earlier.has_value();
  auto since = earlier.value_or(started);
  auto lasting_since = started;
  GateResult result;
  base::Wait wait;
  const auto has_ended = [&] {
    result.took = clock_.now() - started;
    if (request.find_failure) result.failure = request.find_failure();
    result.end = End::failed;
    if (!result.failure.empty()) return true;
    const auto now = poll_();
    const auto time = clock_.now();
    const auto evaluate = [&](const playbook::Step& step) {
      return gates::evaluate(
          step.gate->conditions,
          {request.plan, step, now, request.before, time, request.temp_node_expected, cache_});
    };
    result.results = evaluate(request.step);
    std::map<std::string, StablePeriod> next;
    for (const auto* step : request.next) {
      if (!all_met(evaluate(*step))) continue;
      const auto before = next_.find(step->id);
      next[step->id] = {before == next_.end() ? time : before->second.since, time};
    }
    next_ = std::move(next);
    const bool was_met = std::exchange(is_met, all_met(result.results));
    if (!was_met) since = time;
    result.took = time - started;
    if (request.on_results) request.on_results(result.results);

    if (std::ranges::none_of(result.results, &ConditionResult::is_lasting)) lasting_since = time;
    auto damage = result.results;
    std::erase_if(damage, [&](const ConditionResult& one) {
      return !one.is_damage && !(one.is_lasting && time - lasting_since >= kPatience);
    });
    result.failure = main_cause(damage).with_hint();
    if (!damage.empty()) return true;

    result.end = is_met ? End::passed : End::timed_out;
    const auto interval = next_.size() == request.next.size() ? kStablePollInterval : kPollInterval;
    wait.interval = is_met ? std::min(interval, gate.stable_for - (time - since)) : kPollInterval;
    // A stable period may outlast the timeout, so the wait itself has none.
    return is_met ? time - since >= gate.stable_for : result.took >= gate.timeout;
  };
  auto context = base::wait_context();
  context.clock = &clock_;
  context.stop = request.stop;
  if (!base::wait_until(wait, has_ended, context)) result.end = End::canceled;
  return result;
}

}  // namespace gates
