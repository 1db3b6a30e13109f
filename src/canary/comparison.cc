// SPDX-License-Identifier: Apache-2.0
#include "canary/comparison.h"

#include <algorithm>
#include <chrono>

namespace canary {

namespace {

constexpr int kMinOutcomes = 3;
// Two errors this far apart count as failing. Closer ones may be retries during one election.
constexpr auto kMinSlowInterval = std::chrono::seconds(5);
// Earlier errors are forgotten after this many consecutive successes.
constexpr int kMemory = 10;
// After this long without an error, the failing traffic is assumed to have stopped.
constexpr base::nanoseconds kMinSilence = std::chrono::seconds(25);

}  // namespace

int Comparison::successes_needed() const {
  const bool is_single_error = errors_ == 1 && !has_recovered_once_;
  return is_single_error ? 1 : kMinOutcomes * (longest_gap_ + 1);
}

void Comparison::close_suspicion() {
  state_ = State::working;
  has_recovered_once_ = false;
}

void Comparison::excuse(int code) {
  excused_codes_.insert(code);
  if (code == code_) close_suspicion();
}

void Comparison::add_success(Side side) {
  has_worked_ = true;
  auto& successes = side == Side::canary ? canary_successes_ : old_successes_;
  successes = std::min(successes + 1, kMinOutcomes * kMemory);
  const bool is_enough = successes >= successes_needed();
  if (side == Side::canary && is_enough && state_ != State::regression) close_suspicion();
  if (side == Side::old_server && is_enough && state_ == State::failing) {
    state_ = has_recovered_once_ ? State::regression : State::recovered;
    has_recovered_once_ = true;
    errors_ = canary_successes_ = 0;
  }
  if (state_ != State::working) return;

  has_passed_ |= side == Side::canary;
  has_new_error_ = false;
  if (canary_successes_ + old_successes_ >= kMemory) {
    excused_codes_.clear();
    errors_ = longest_gap_ = 0;
  }
}

void Comparison::add_error(Side side, int code, base::WallTime time) {
  const int gap = std::min(canary_successes_, kMemory - 1);
  canary_successes_ = old_successes_ = 0;
  has_passed_ = false;
  if (side == Side::old_server) excuse(code);
  if (excused_codes_.contains(code)) {
    has_new_error_ |= has_worked_;
    return;
  }

  has_new_error_ = true;
  code_ = code;
  const bool is_repeated = errors_ > 0;
  errors_ = std::min(errors_ + 1, kMinOutcomes);
  longest_gap_ = std::max(longest_gap_, is_repeated ? gap : 0);
  error_interval_ = is_repeated ? time - last_error_ : base::nanoseconds();
  last_error_ = time;
  if (state_ == State::regression) return;
  state_ = errors_ == kMinOutcomes || error_interval_ >= kMinSlowInterval ? State::failing
                                                                          : State::suspected;
}

Verdict Comparison::verdict(base::WallTime now) const {
  if (state_ == State::regression) return Verdict::regression;
  const bool is_ongoing =
      old_successes_ > 0 || now - last_error_ <= std::max(kMinSilence, 2 * error_interval_);
  if (has_recovered_once_ || (state_ == State::failing && has_worked_ && is_ongoing))
    return Verdict::inconclusive;
  return has_passed_ ? Verdict::passed : Verdict::not_covered;
}

}  // namespace canary
