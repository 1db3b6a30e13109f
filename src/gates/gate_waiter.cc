// SPDX-License-Identifier: Apache-2.0
#include "gates/gate_waiter.h"

#include "base/log.h"
#include "base/redact.h"
#include "base/text.h"
#include "base/wait.h"
#include "cluster/temp_node_access.h"
#include "gates/evaluation.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/core.h>

// A wait polls the cluster and evaluates every condition on each poll. Four timers determine the
// outcome:
//
// - met_since_ starts when all conditions are met, and any unmet condition resets it. The gate
//   passes when it reaches `stable_for`.
// - last_progress_ restarts whenever a recovering server makes progress. The timeout is measured
//   from here, because the time to recover depends on the amount of data.
// - lasting_since_ runs while a condition reports a problem that is unlikely to clear. The gate
//   fails when it reaches kGracePeriod, without waiting for the timeout.
// - blamed_since_ runs while a failure is attributed to the change. It never ends the wait, but
//   determines whether a timeout counts as evidence against the change.
//
// /jsz is expensive on a server with many streams, so freshness_at() allows cached responses while
// the outcome is open. Before the gate passes, confirm() refreshes the data that it depends on.
namespace gates {

namespace {

constexpr base::nanoseconds kPollInterval = std::chrono::milliseconds(250);
// While all conditions are met, polling more often would not end the wait any sooner.
constexpr base::nanoseconds kStablePollInterval = std::chrono::milliseconds(500);
// Most servers are healthy within a second, in which polls are twice as frequent. In a long stable
// period, such as a soak, they are half as frequent.
constexpr base::nanoseconds kUsualRecovery = std::chrono::seconds(1);
constexpr base::nanoseconds kLongStablePeriod = std::chrono::seconds(10);
constexpr base::nanoseconds kMaxGapInBlame = std::chrono::seconds(5);

// Slows down polling for large servers, because /healthz checks every stream and consumer.
base::nanoseconds min_poll_interval(const cluster::Snapshot& now) {
  std::uint64_t groups = 0;
  for (const auto& [node, sample] : now.nodes) {
    if (sample.jetstream)
      groups = std::max(groups, sample.jetstream->jsz.streams + sample.jetstream->jsz.consumers);
  }
  return std::chrono::microseconds(750) *
         std::min<std::int64_t>(static_cast<std::int64_t>(groups), 1000);
}

bool needs_fresh_jsz(const playbook::Gate& gate) {
  return std::ranges::any_of(gate.conditions, [](const std::string& name) {
    const auto* condition = find_condition(name);
    return condition != nullptr && condition->needs_fresh_jsz;
  });
}

bool checks_quorum(const playbook::Gate& gate) {
  return std::ranges::find_first_of(gate.conditions, kQuorumConditions) != gate.conditions.end();
}

}  // namespace

Cause GateResult::cause() const {
  if (!store_recovery.empty()) return {store_recovery};
  if (faults.empty()) return main_cause(results);
  auto text = faults.front().cause;
  if (faults.size() > 1) text += " (and " + base::count_of(faults.size() - 1, "more server") + ")";
  return {text};
}

std::string GateResult::sentence(const playbook::Gate& gate) const {
  if (end == End::passed) return "passed after " + base::format_duration(took);
  if (end == End::failed) return failure;
  auto cause = this->cause();
  if (cause.text.empty())
    cause.text = "the cluster did not stay healthy for " + base::format_duration(gate.stable_for);
  if (end == End::canceled) return "canceled: " + cause.text;
  return fmt::format("{} {}: {}",
                     has_progressed ? "no progress for" : "timed out after",
                     base::format_duration(gate.timeout),
                     cause.with_hint());
}

base::Result<void> GateResult::status(const playbook::Gate& gate) const {
  using base::ErrorCode;
  if (end == End::passed) return {};
  const auto code = end == End::timed_out ? ErrorCode::timeout
                    : end == End::failed  ? ErrorCode::io
                                          : ErrorCode::canceled;
  // Accepting a symptom would turn off a check, and leave the fault in place.
  base::Error error(code, sentence(gate));
  return faults.empty() || end == End::failed ? with_risks(error, results) : error;
}

// The state of one call to GateWaiter::wait().
class GateWaiter::Wait {
 public:
  Wait(const GateWaiter& waiter, const GateRequest& request) : waiter_(waiter), request_(request) {}

  GateResult run() {
    auto context = base::wait_context();
    context.clock = &waiter_.clock_;
    context.stop = request_.stop;
    base::Wait wait;  // no timeout: poll() enforces the gate timeout, which progress extends
    const auto has_ended = [&] {
      const auto end = poll();
      result_.end = end.value_or(End::canceled);
      wait.interval = poll_interval();
      return end.has_value();
    };
    static_cast<void>(base::wait_until(wait, has_ended, context));
    result_.took = waiter_.clock_.now() - started_;
    log_state(result_.end == End::passed ? "passed" : "did not pass");
    return std::move(result_);
  }

 private:
  using End = GateResult::End;

  // Returns nullopt to keep waiting.
  std::optional<End> poll() {
    if (request_.find_failure) result_.failure = request_.find_failure();
    if (!result_.failure.empty()) return End::failed;

    const auto began = waiter_.clock_.now();
    observe(waiter_.poll_(freshness_at(began)));
    if (is_stable() && needs_fresh_jsz(gate_)) confirm(began);
    if (request_.on_results) request_.on_results(result_.results, result_.cause().text);

    auto damage = result_.results;
    std::erase_if(damage, [&](const ConditionResult& one) {
      return !one.is_damage && !(one.is_lasting && has_grace_period_expired(began));
    });
    result_.failure = main_cause(damage).with_hint();
    if (!damage.empty()) return End::failed;
    if (is_stable()) return End::passed;
    if (!met_since_ && is_timed_out(began)) return End::timed_out;
    return std::nullopt;
  }

  bool is_stable() const { return met_since_ && time_ - *met_since_ >= gate_.stable_for; }

  bool is_timed_out(base::Time time) const { return time - last_progress_ >= gate_.timeout; }

  bool has_grace_period_expired(base::Time time) const {
    return lasting_since_ && time - *lasting_since_ >= kGracePeriod;
  }

  cluster::Freshness freshness_at(base::Time time) const {
    const bool may_fail = is_timed_out(time) || has_grace_period_expired(time);
    if (may_fail) return {};
    const bool is_waiting_for_progress = !met_since_ && !result_.results.empty();
    if (is_waiting_for_progress) return cluster::Freshness::paced(now_);
    // During a stable period, cached /jsz data is enough: confirm() refreshes it at the end.
    const bool is_jsz_needed = !met_since_ && needs_fresh_jsz(gate_);
    return is_jsz_needed ? cluster::Freshness() : cluster::Freshness::health();
  }

  // Polls again if the gate is about to pass on cached data. A lagging replica counts as current
  // once it reaches the leader's position in the previous /jsz sample, so a quorum check needs that
  // sample to be recent too (I3).
  void confirm(base::Time began) {
    if (cluster::jetstream_time(now_) < began) observe(waiter_.poll_({}));
    const bool is_previous_old = std::ranges::any_of(now_.nodes, [&](const auto& node) {
      const auto& previous = node.second.jetstream_before;
      return previous && began - previous->taken > request_.plan.policy.gates.max_sample_age;
    });
    if (is_previous_old && is_stable() && checks_quorum(gate_)) observe(waiter_.poll_({}));
  }

  GateContext context_of(const cluster::Snapshot& snapshot, base::Time time) const {
    return {
        request_.plan, request_.step, snapshot, request_.before, time, request_.temp_node_expected};
  }

  void observe(cluster::Snapshot snapshot) {
    now_ = std::move(snapshot);
    time_ = waiter_.clock_.now();
    const bool is_first = result_.results.empty();
    result_.results = evaluate(gate_.conditions, context_of(now_, time_));
    result_.faults.clear();
    result_.store_recovery.clear();
    if (!all_met(result_.results)) {
      met_since_.reset();
      observe_faults();
      observe_recovery();
    } else if (!met_since_) {
      met_since_ = is_first ? recall_met_since() : time_;
    }
    const bool is_lasting = result_.faults.empty() &&
                            std::ranges::any_of(result_.results, &ConditionResult::is_lasting);
    lasting_since_ = is_lasting ? std::optional(lasting_since_.value_or(time_)) : std::nullopt;
    observe_blame();
    log_change();
  }

  void log_change() {
    std::set<std::string> unmet;
    for (const auto& result : result_.results) {
      if (result.status != ConditionStatus::met) unmet.insert(result.condition);
    }
    const auto names = base::join({unmet.begin(), unmet.end()}, ", ");
    if (std::exchange(logged_, names) != names)
      log_state(names.empty() ? "met" : "not met",
                names.empty() ? "" : ": " + names + ": " + result_.cause().text);
  }

  void log_state(std::string_view state, const std::string& detail = {}) const {
    auto oldest = time_;
    for (const auto& [node, sample] : now_.nodes)
      oldest = std::min(oldest, sample.taken);
    base::log::info("{}: gate {}: {} (sample age {}, /jsz age {}){}",
                    request_.step.id,
                    gate_.name,
                    state,
                    base::format_seconds(time_ - oldest),
                    base::format_seconds(time_ - std::min(time_, cluster::jetstream_time(now_))),
                    base::redacted_output(detail));
  }

  void observe_faults() {
    result_.faults = find_unavailable_peers(context_of(now_, time_));
    // A change of all servers at once has no peers.
    has_unavailable_peer_ = !request_.step.node.empty() && !result_.faults.empty();
    // The gate that follows a restart ignores these servers, so they explain none of its results.
    if (request_.step.type().restarts_member() && !checks_quorum(gate_)) result_.faults.clear();
    // If the reloaded server has disabled JetStream, its failing health checks are only symptoms.
    if (request_.step.type().effect != playbook::Effect::reloads_config) return;
    if (auto own = cluster::diagnose(now_, request_.step.node);
        own.health == cluster::Health::jetstream_disabled)
      result_.faults.push_back(std::move(own));
  }

  void observe_recovery() {
    if (recovery_.observe(context_of(now_, time_))) {
      last_progress_ = time_;
      result_.has_progressed = true;
    }
    result_.store_recovery = recovery_.is_recovering_store() ? recovery_.describe() : "";
  }

  // Blames the change only if a failure persists, since every server briefly has no routes after it
  // starts. Short gaps do not reset the timer, because a flapping route is up most of the time.
  void observe_blame() {
    const auto& results = result_.results;
    const bool is_blamed =
        std::ranges::any_of(results, &ConditionResult::blames_change) &&
        std::ranges::count(results, ConditionStatus::unknown, &ConditionResult::status) == 0 &&
        !recovery_.is_recovering_store() && !has_unavailable_peer_;
    if (is_blamed) {
      last_blamed_ = time_;
      blamed_since_ = blamed_since_.value_or(time_);
    } else if (time_ - last_blamed_ > kMaxGapInBlame) {
      blamed_since_.reset();
    }
    result_.blames_change =
        is_blamed && time_ - *blamed_since_ >= std::min(kGracePeriod, gate_.timeout / 2);
  }

  // No application depends on such a node, so it need not have been running for the whole period.
  bool is_temp_node_for_access() const {
    const auto& temp = request_.plan.temp_node;
    const auto* sample = temp ? now_.find(temp->node.name) : nullptr;
    return sample != nullptr && request_.step.node != temp->node.name &&
           cluster::is_access_only(*sample);
  }

  // Returns the start of the current stable period, based on polls from before this wait.
  base::Time recall_met_since() const {
    auto since = time_;
    while (waiter_.recall_ && time_ - since < gate_.stable_for) {
      const auto time = since - kPollInterval;
      if (request_.last_change && time < *request_.last_change) break;
      const auto earlier = waiter_.recall_(time);
      auto context = context_of(earlier, time);
      context.temp_node_expected &= !is_temp_node_for_access();
      if (const auto results = evaluate(gate_.conditions, context); !all_met(results)) {
        base::log::info("{}: gate {}: not met {} earlier: {}",
                        request_.step.id,
                        gate_.name,
                        base::format_seconds(time_ - time),
                        base::redacted_output(main_cause(results).text));
        break;
      }
      since = time;
    }
    return since;
  }

  base::nanoseconds poll_interval() const {
    auto usual = met_since_ ? kStablePollInterval : kPollInterval;
    if (!met_since_ && time_ - started_ < kUsualRecovery) usual /= 2;
    if (met_since_ && time_ - *met_since_ >= kLongStablePeriod) usual *= 2;
    const auto interval = std::max(usual, min_poll_interval(now_));
    return met_since_ ? std::min(interval, gate_.stable_for - (time_ - *met_since_)) : interval;
  }

  const GateWaiter& waiter_;
  const GateRequest& request_;
  const playbook::Gate& gate_ = *request_.step.gate;
  const base::Time started_ = waiter_.clock_.now();
  RecoveryWatch own_recovery_;
  RecoveryWatch& recovery_ = request_.recovery != nullptr ? *request_.recovery : own_recovery_;
  GateResult result_;
  cluster::Snapshot now_;
  base::Time time_ = started_;  // when `now_` arrived
  base::Time last_progress_ = started_;
  std::optional<base::Time> met_since_;
  std::optional<base::Time> lasting_since_;
  std::optional<base::Time> blamed_since_;
  base::Time last_blamed_ = started_;
  bool has_unavailable_peer_ = false;
  std::optional<std::string> logged_;  // the unmet conditions
};

GateResult GateWaiter::wait(const GateRequest& request) {
  return Wait(*this, request).run();
}

}  // namespace gates
