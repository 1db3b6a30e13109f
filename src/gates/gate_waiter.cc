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

// For /healthz, a server checks each of its streams and consumers.
base::nanoseconds min_poll_interval(const cluster::Snapshot& now) {
  std::uint64_t groups = 0;
  for (const auto& [node, sample] : now.nodes) {
    if (sample.jetstream)
      groups = std::max(groups, sample.jetstream->jsz.streams + sample.jetstream->jsz.consumers);
  }
  return std::chrono::microseconds(750) *
         std::min<std::int64_t>(static_cast<std::int64_t>(groups), 1000);
}

}  // namespace

std::string GateResult::sentence(const playbook::Gate& gate) const {
  if (end == End::passed) return "passed after " + base::format_duration(took);
  if (end == End::failed) return failure;
  auto cause = main_cause(results);
  if (cause.text.empty())
    cause.text = "the cluster did not stay healthy for " + base::format_duration(gate.stable_for);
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

// Returns since when the conditions have held continuously, searching backwards from `now`.
base::Time GateWaiter::met_since(const GateRequest& request, base::Time now) const {
  const auto& gate = *request.step.gate;
  auto since = now;
  while (recall_ && now - since < gate.stable_for) {
    const auto time = since - kPollInterval;
    if (request.last_change && time < *request.last_change) break;
    const auto then = recall_(time);
    if (!all_met(evaluate(
            gate.conditions,
            {request.plan, request.step, then, request.before, time, request.temp_node_expected})))
      break;
    since = time;
  }
  return since;
}

GateResult GateWaiter::wait(const GateRequest& request) {
  using End = GateResult::End;
  const auto& gate = *request.step.gate;
  const auto started = clock_.now();
  bool is_met = false;
  auto since = started;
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
    const bool is_first = result.results.empty();
    result.results = evaluate(
        gate.conditions,
        {request.plan, request.step, now, request.before, time, request.temp_node_expected});
    const bool was_met = std::exchange(is_met, all_met(result.results));
    if (!was_met) since = is_met && is_first ? met_since(request, time) : time;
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
    wait.interval = std::max(is_met ? kStablePollInterval : kPollInterval, min_poll_interval(now));
    if (is_met) wait.interval = std::min(wait.interval, gate.stable_for - (time - since));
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
