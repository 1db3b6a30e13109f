// SPDX-License-Identifier: Apache-2.0
#include "probe/request_ledger.h"

#include <algorithm>
#include <optional>

namespace probe {

using base::Json;

RequestStats& RequestStats::operator+=(const RequestStats& other) {
  if (other.longest_gap > longest_gap) {
    longest_gap = other.longest_gap;
    gap_requester = requesters + other.gap_requester;
    gap_start = other.gap_start;
  }
  requesters += other.requesters;
  sent += other.sent;
  failed += other.failed;
  slowest = std::max(slowest, other.slowest);
  return *this;
}

Json RequestStats::to_json() const {
  return Json::object({{"requesters", requesters},
                       {"sent", sent},
                       {"failed", failed},
                       {"longest_gap_ns", std::int64_t{longest_gap.count()}},
                       {"gap_requester", gap_requester},
                       {"gap_start_ns", std::int64_t{gap_start.count()}},
                       {"slowest_ns", std::int64_t{slowest.count()}}});
}

RequestStats RequestStats::from_json(const Json& json) {
  return {static_cast<int>(json["requesters"].integer()),
          json["sent"].integer(),
          json["failed"].integer(),
          base::nanoseconds(json["longest_gap_ns"].integer()),
          static_cast<int>(json["gap_requester"].integer()),
          base::nanoseconds(json["gap_start_ns"].integer()),
          base::nanoseconds(json["slowest_ns"].integer())};
}

int RequestLedger::add_requester(Kind kind) {
  const std::lock_guard lock(mutex_);
  requesters_.push_back({.kind = kind});
  if (steps_) {
    requesters_.back().step_receiver = steps_->add_receiver(
        kind == Kind::plain ? "probe: plain requesters" : "probe: handover requesters");
  }
  return static_cast<int>(requesters_.size()) - 1;
}

void RequestLedger::sent(int requester, base::Time now) {
  const std::lock_guard lock(mutex_);
  auto& sender = requesters_[static_cast<std::size_t>(requester)];
  if (++sender.stats.sent == 1) sender.first = sender.last = now;
  if (steps_) steps_->sent(sender.step_receiver, sender.stats.sent, now);
}

void RequestLedger::answered(int requester, base::Time sent, base::Time now) {
  const std::lock_guard lock(mutex_);
  auto& sender = requesters_[static_cast<std::size_t>(requester)];
  if (const base::nanoseconds gap = now - sender.last; gap > sender.stats.longest_gap) {
    sender.stats.longest_gap = gap;
    sender.gap_start = sender.last;
  }
  sender.last = now;
  if (steps_) steps_->received(sender.step_receiver, sender.stats.sent, now);
  sender.stats.slowest = std::max<base::nanoseconds>(sender.stats.slowest, now - sent);
}

void RequestLedger::failed(int requester) {
  const std::lock_guard lock(mutex_);
  ++requesters_[static_cast<std::size_t>(requester)].stats.failed;
}

RequestStats RequestLedger::result(Kind kind) const {
  const std::lock_guard lock(mutex_);
  std::optional<base::Time> first;
  for (const auto& requester : requesters_) {
    if (requester.stats.sent > 0 && (!first || requester.first < *first)) first = requester.first;
  }
  RequestStats sum;
  for (const auto& requester : requesters_) {
    if (requester.kind != kind) continue;
    ++sum.requesters;
    sum.sent += requester.stats.sent;
    sum.failed += requester.stats.failed;
    sum.slowest = std::max(sum.slowest, requester.stats.slowest);
    if (requester.stats.longest_gap <= sum.longest_gap) continue;
    sum.longest_gap = requester.stats.longest_gap;
    sum.gap_requester = sum.requesters;
    sum.gap_start = requester.gap_start - *first;
  }
  return sum;
}

}  // namespace probe
