// SPDX-License-Identifier: Apache-2.0
#include "parity/transcript.h"

#include "base/text.h"
#include "base/wait.h"

namespace parity {

void Transcript::record(const std::string& step, std::vector<std::string> values) {
  if (!results_.empty() && !results_.back().failure.empty()) return;
  const auto without_id = [&](const std::string& text) {
    return base::replace_all(base::replace_all(text, id_ + ".", ""), id_, "TEST");
  };
  for (auto& value : values)
    value = without_id(value);
  results_.push_back({step, std::move(values), without_id(failure_)});
}

// After a failure, an empty value stands for a response that never came.
void Transcript::record(const std::string& step, const std::string& value) {
  record(step, value.empty() && has_failed() ? std::vector<std::string>() : std::vector{value});
}

void Transcript::fail(const std::string& what) {
  if (failure_.empty()) failure_ = what;
}

base::Time Transcript::deadline(std::size_t bytes) const {
  constexpr auto kTimePerByte = std::chrono::microseconds(2);  // of a slow tunnel
  return base::current_clock().now() + patience_ + static_cast<std::int64_t>(bytes) * kTimePerByte;
}

void Transcript::wait_until(const std::function<bool()>& is_done, base::nanoseconds interval) {
  const auto has_ended = [&] { return has_failed() || is_done(); };
  const auto ended = base::wait_until({.timeout = patience_, .interval = interval}, has_ended);
  if (!ended || !*ended) fail(kTimedOut);
}

Results Transcript::finish() {
  if (has_failed()) record("last step", std::vector<std::string>());
  return std::move(results_);
}

}  // namespace parity
