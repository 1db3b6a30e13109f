// SPDX-License-Identifier: Apache-2.0
#include "probe/step_ledger.h"

#include <algorithm>

namespace probe {

std::size_t StepLedger::add_receiver(const std::string& client_type) {
  const std::lock_guard lock(mutex_);
  receivers_.push_back({.client_type = client_type});
  return receivers_.size() - 1;
}

void StepLedger::begin_step(const std::string& step) {
  const std::lock_guard lock(mutex_);
  steps_.push_back(step);
}

void StepLedger::sent(std::size_t receiver, std::int64_t number, base::Time now) {
  const std::lock_guard lock(mutex_);
  if (steps_.empty()) return;
  auto& to = receivers_[receiver];
  to.missing[number] = {.sent = now, .step = steps_.size() - 1};
  ++rows_[{steps_.size() - 1, to.client_type}].sent;
}

void StepLedger::received(std::size_t receiver, std::int64_t number, base::Time now) {
  const std::lock_guard lock(mutex_);
  auto& by = receivers_[receiver];
  if (!by.missing.contains(number)) return;
  if (number > by.highest) {
    const auto& oldest = by.missing.upper_bound(by.highest)->second;
    auto& longest = rows_[{oldest.step, by.client_type}].unanswered;
    longest = std::max<base::nanoseconds>(longest, now - oldest.sent);
    by.highest = number;
  }
  by.missing.erase(number);
}

bool StepLedger::is_waiting() const {
  const std::lock_guard lock(mutex_);
  return std::any_of(receivers_.begin(), receivers_.end(), [](const Receiver& receiver) {
    return receiver.missing.upper_bound(receiver.highest) != receiver.missing.end();
  });
}

std::vector<StepTraffic> StepLedger::result(base::Time now) const {
  const std::lock_guard lock(mutex_);
  auto rows = rows_;
  for (const auto& receiver : receivers_) {
    for (const auto& [number, message] : receiver.missing) {
      auto& row = rows[{message.step, receiver.client_type}];
      ++row.lost;
      if (number > receiver.highest)
        row.unanswered = std::max<base::nanoseconds>(row.unanswered, now - message.sent);
    }
  }
  std::vector<StepTraffic> result;
  for (auto& [key, row] : rows) {
    row.step = steps_[key.first];
    row.client_type = key.second;
    result.push_back(std::move(row));
  }
  return result;
}

}  // namespace probe
