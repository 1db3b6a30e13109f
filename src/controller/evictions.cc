// SPDX-License-Identifier: Apache-2.0
#include "controller/evictions.h"

#include <algorithm>
#include <utility>

namespace controller {

bool Evictions::request(const std::string& uid, base::Time now) {
  constexpr int kBudgetsPerPeriod = 6;
  const std::lock_guard lock(mutex_);
  std::erase_if(requests_, [&](const auto& one) {
    return now - one.second.first > kBudgetsPerPeriod * budget_;
  });
  auto& requests = requests_.try_emplace(uid, Requests{now, now}).first->second;
  requests.held += std::min<base::nanoseconds>(now - requests.last, kMaxSilence);
  requests.last = now;
  return uid == admitted_ || requests.held >= budget_;
}

void Evictions::admit(const std::string& uid) {
  const std::lock_guard lock(mutex_);
  admitted_ = uid;
}

std::optional<double> Evictions::waiting(const std::string& uid, base::Time now) const {
  const std::lock_guard lock(mutex_);
  const auto at = requests_.find(uid);
  if (at == requests_.end() || now - at->second.last > kMaxSilence || at->second.held >= budget_)
    return std::nullopt;
  return std::chrono::duration<double>(at->second.held) / budget_;
}

bool Evictions::take_timeout(const std::string& uid) {
  const std::lock_guard lock(mutex_);
  const auto at = requests_.find(uid);
  return at != requests_.end() && at->second.held >= budget_ &&
         !std::exchange(at->second.is_timeout_taken, true);
}

}  // namespace controller
