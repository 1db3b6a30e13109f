// SPDX-License-Identifier: Apache-2.0
#include "parity/comparison.h"

#include "base/printable.h"
#include "base/text.h"

#include <algorithm>

#include <fmt/format.h>

namespace parity {

namespace {

constexpr std::ptrdiff_t kDifferencesToConfirm = 3;
constexpr std::ptrdiff_t kMatchesToClear = 2;
constexpr std::size_t kMaxRuns = 5;
constexpr std::size_t kMaxShownBytes = 160;

std::string failure_of(const Results& results) {
  return results.empty() ? "" : results.back().failure;
}

// Shows the value at `at`, and how many there are if `other` has a different number.
std::string describe_result(const StepResult& result, const StepResult& other, std::size_t at) {
  const auto count = result.values.size();
  std::string text = at < count ? result.values[at] : count == 0 ? "nothing" : "nothing more";
  if (text.empty()) text = "an empty result";
  text = base::shortened(base::printable_line(text), kMaxShownBytes);
  if (count > 0 && std::max(count, other.values.size()) > 1) {
    text += at < count ? fmt::format(" as result {} of {}", at + 1, count)
                       : " after " + base::count_of(count, "result");
  }
  if (result.failure.empty()) return text;
  return fmt::format(
      "{} ({})", text, base::shortened(base::printable_line(result.failure), kMaxShownBytes));
}

}  // namespace

Comparison::Verdict Comparison::add(Results running, Results target) {
  if (failure_of(running).starts_with(kRejected)) return Verdict::unsupported;
  for (auto* results : {&running, &target}) {
    for (auto& result : *results) {
      if (std::ranges::contains(ignored_steps_, result.step)) result.values.clear();
    }
  }
  running_.push_back(std::move(running));
  target_.push_back(std::move(target));

  const auto runs = std::ssize(target_);
  const auto matches = std::ranges::count_if(target_, [&](auto& one) { return is_known(one); });
  if (matches == runs || matches >= kMatchesToClear) return Verdict::same;
  // A run counts against the target only if the running version succeeded at the same time.
  std::ptrdiff_t differences = 0;
  for (std::size_t i = 0; i < target_.size(); ++i)
    differences += failure_of(running_[i]).empty() && !is_known(target_[i]) ? 1 : 0;
  if (differences >= kDifferencesToConfirm && stable_result() != nullptr) return Verdict::different;
  if (running_.size() < kMaxRuns) return Verdict::open;
  return matches > 0 ? Verdict::same : Verdict::unstable;
}

// Two runs that both fail prove nothing (I34).
bool Comparison::is_known(const Results& target) const {
  return failure_of(target).empty() && std::ranges::contains(running_, target);
}

const Results* Comparison::stable_result() const {
  const auto found = std::ranges::find_if(running_, [&](const Results& results) {
    return failure_of(results).empty() &&
           std::ranges::count(running_, results) >= kDifferencesToConfirm;
  });
  return found == running_.end() ? nullptr : &*found;
}

Difference Comparison::difference() const {
  const auto is_new = [&](const Results& one) { return !is_known(one); };
  return find_difference(*stable_result(), *std::find_if(target_.rbegin(), target_.rend(), is_new));
}

Difference find_difference(const Results& running, const Results& target) {
  auto [old_at, new_at] = std::ranges::mismatch(running, target);
  if (running == target) {
    if (failure_of(running).empty()) return {};
    --old_at;
    --new_at;
  }
  const StepResult none{"last step", {}};
  auto now = new_at == target.end() ? none : *new_at;
  auto before = old_at == running.end() ? none : *old_at;
  // Some steps are recorded only if they fail.
  if (before.step != now.step && !now.failure.empty()) before = {now.step, {"success"}};
  if (before.step != now.step && !before.failure.empty()) now = {before.step, {"success"}};

  const auto at = static_cast<std::size_t>(std::ranges::mismatch(before.values, now.values).in1 -
                                           before.values.begin());
  const auto shown = before.values == now.values && at > 0 ? at - 1 : at;
  return {.step = before.step,
          .running = describe_result(before, now, shown),
          .target = describe_result(now, before, shown)};
}

}  // namespace parity
