// SPDX-License-Identifier: Apache-2.0
#include "probe/message_ledger.h"

#include <algorithm>
#include <utility>

namespace probe {

namespace {

using base::Json;

constexpr std::size_t kMaxLostNumbers = 100;  // enough to find them in a log

// Returns true if the number was not marked before.
bool mark(std::vector<bool>& marks, std::int64_t number) {
  const auto at = static_cast<std::size_t>(number);
  if (marks.size() <= at) marks.resize(at + 1);
  if (marks[at]) return false;
  marks[at] = true;
  return true;
}

bool is_marked(const std::vector<bool>& marks, std::size_t number) {
  return number < marks.size() && marks[number];
}

Json to_json(const ReceptionStats& reception) {
  return Json::object({{"subscribers", reception.subscribers},
                       {"received", reception.received},
                       {"lost", reception.lost},
                       {"duplicated", reception.duplicated},
                       {"longest_gap_ns", std::int64_t{reception.longest_gap.count()}},
                       {"gap_subscriber", reception.gap_subscriber},
                       {"gap_start_ns", std::int64_t{reception.gap_start.count()}},
                       {"slowest_ns", std::int64_t{reception.slowest.count()}}});
}

ReceptionStats reception_from_json(const Json& json) {
  return {static_cast<int>(json["subscribers"].integer()),
          json["received"].integer(),
          json["lost"].integer(),
          json["duplicated"].integer(),
          base::nanoseconds(json["longest_gap_ns"].integer()),
          static_cast<int>(json["gap_subscriber"].integer()),
          base::nanoseconds(json["gap_start_ns"].integer()),
          base::nanoseconds(json["slowest_ns"].integer())};
}

}  // namespace

ProbeResult& ProbeResult::operator+=(const ProbeResult& other) {
  const auto add = [](ReceptionStats& to, const ReceptionStats& from) {
    if (from.longest_gap > to.longest_gap) {
      to.longest_gap = from.longest_gap;
      to.gap_subscriber = to.subscribers + from.gap_subscriber;
      to.gap_start = from.gap_start;
    }
    to.subscribers += from.subscribers;
    to.received += from.received;
    to.lost += from.lost;
    to.duplicated += from.duplicated;
    to.slowest = std::max(to.slowest, from.slowest);
  };
  sent += other.sent;
  confirmed += other.confirmed;
  resent += other.resent;
  add(handover, other.handover);
  add(plain, other.plain);
  lost_numbers.insert(lost_numbers.end(), other.lost_numbers.begin(), other.lost_numbers.end());
  return *this;
}

Json ProbeResult::to_json() const {
  return Json::object({{"sent", sent},
                       {"confirmed", confirmed},
                       {"resent", resent},
                       {"handover", probe::to_json(handover)},
                       {"plain", probe::to_json(plain)},
                       {"lost_numbers", Json(lost_numbers)}});
}

ProbeResult ProbeResult::from_json(const Json& json) {
  ProbeResult result;
  result.sent = json["sent"].integer();
  result.confirmed = json["confirmed"].integer();
  result.resent = json["resent"].integer();
  result.handover = reception_from_json(json["handover"]);
  result.plain = reception_from_json(json["plain"]);
  for (const auto& number : json["lost_numbers"].items())
    result.lost_numbers.push_back(number.integer());
  return result;
}

int MessageLedger::add_subscriber(Kind kind) {
  const std::lock_guard lock(mutex_);
  subscribers_.push_back({.kind = kind, .from = static_cast<std::int64_t>(sent_messages_.size())});
  return static_cast<int>(subscribers_.size()) - 1;
}

std::int64_t MessageLedger::next_number(base::Time now) {
  const std::lock_guard lock(mutex_);
  const auto number = static_cast<std::int64_t>(sent_messages_.size());
  sent_messages_.push_back({.sent = now});
  return number;
}

void MessageLedger::resent(std::int64_t count) {
  const std::lock_guard lock(mutex_);
  resent_ += count;
}

void MessageLedger::confirmed(std::int64_t number, base::Time now) {
  const std::lock_guard lock(mutex_);
  auto& sending = sent_messages_[static_cast<std::size_t>(number)];
  if (sending.is_confirmed) return;
  sending.is_confirmed = true;
  sending.confirmed = now;
  ++confirmed_;
}

void MessageLedger::received(int subscriber, int connection, std::int64_t number, base::Time now) {
  const std::lock_guard lock(mutex_);
  if (number < 0 || number >= static_cast<std::int64_t>(sent_messages_.size()))
    return;  // not a message of this probe

  auto& receiver = subscribers_[static_cast<std::size_t>(subscriber)];
  if (!mark(receiver.by_connection[connection], number)) ++receiver.duplicated;
  if (!mark(receiver.has, number)) return;

  const auto& first = sent_messages_[static_cast<std::size_t>(receiver.from)];
  if (++receiver.received == 1) receiver.last = first.sent;
  const auto gap = overlaps_outage(receiver.last, now) ? base::nanoseconds{} : now - receiver.last;
  auto& recent = receiver.kind == Kind::handover ? recent_gaps_.handover : recent_gaps_.plain;
  recent = std::max(recent, std::chrono::duration_cast<base::milliseconds>(gap));
  if (gap > receiver.longest_gap) {
    receiver.longest_gap = gap;
    receiver.gap_start = receiver.last;
  }
  receiver.last = now;
  receiver.slowest = std::max<base::nanoseconds>(
      receiver.slowest, now - sent_messages_[static_cast<std::size_t>(number)].sent);
}

bool MessageLedger::add_outage(base::Time from, base::Time until) {
  const std::lock_guard lock(mutex_);
  const bool is_new = outages_.empty() || outages_.back().second < from;
  if (is_new) outages_.emplace_back(from, until);
  outages_.back().second = until;
  return is_new;
}

bool MessageLedger::overlaps_outage(base::Time from, base::Time until) const {
  return std::ranges::any_of(
      outages_, [&](const auto& outage) { return outage.first <= until && from <= outage.second; });
}

void MessageLedger::greeted(int subscriber, const std::string& greeting) {
  const std::lock_guard lock(mutex_);
  greetings_[greeting].insert(subscriber);
}

bool MessageLedger::is_greeted_by_all(const std::string& greeting, Kind kind) const {
  const std::lock_guard lock(mutex_);
  const auto at = greetings_.find(greeting);
  for (std::size_t i = 0; i < subscribers_.size(); ++i) {
    const bool has = at != greetings_.end() && at->second.contains(static_cast<int>(i));
    if (subscribers_[i].kind == kind && !has) return false;
  }
  return true;
}

ProbeResult MessageLedger::result(base::Time now, bool final) const {
  const std::lock_guard lock(mutex_);
  ProbeResult result;
  result.sent = static_cast<std::int64_t>(sent_messages_.size());
  result.confirmed = confirmed_;
  result.resent = resent_;

  for (const auto& subscriber : subscribers_) {
    auto& reception = subscriber.kind == Kind::handover ? result.handover : result.plain;
    ++reception.subscribers;
    reception.received += subscriber.received;
    reception.duplicated += subscriber.duplicated;
    if (subscriber.longest_gap > reception.longest_gap) {
      reception.longest_gap = subscriber.longest_gap;
      reception.gap_subscriber = reception.subscribers;
      reception.gap_start = subscriber.gap_start - sent_messages_.front().sent;
    }
    reception.slowest = std::max(reception.slowest, subscriber.slowest);

    for (auto number = static_cast<std::size_t>(subscriber.from); number < sent_messages_.size();
         ++number) {
      const auto& sending = sent_messages_[number];
      if (!sending.is_confirmed || is_marked(subscriber.has, number)) continue;
      if (overlaps_outage(sending.sent, sending.confirmed)) continue;
      if (!final && now - sending.confirmed < kArrivalTimeout) continue;
      ++reception.lost;
      const bool is_omitted =
          subscriber.kind != Kind::handover || result.lost_numbers.size() >= kMaxLostNumbers;
      if (!is_omitted) result.lost_numbers.push_back(static_cast<std::int64_t>(number));
    }
  }
  return result;
}

Gaps MessageLedger::take_gaps() {
  const std::lock_guard lock(mutex_);
  return std::exchange(recent_gaps_, {});
}

bool MessageLedger::complete() const {
  const std::lock_guard lock(mutex_);
  return std::all_of(subscribers_.begin(), subscribers_.end(), [&](const Subscriber& subscriber) {
    for (auto number = static_cast<std::size_t>(subscriber.from); number < sent_messages_.size();
         ++number) {
      if (sent_messages_[number].is_confirmed && !is_marked(subscriber.has, number)) return false;
    }
    return true;
  });
}

}  // namespace probe
