// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/stream_ledger.h"

#include "base/text.h"
#include "cluster/interest.h"
#include "nats/subject.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace rehearsal {

namespace {

using base::Json;

// A stream above this fraction of max_bytes may have discarded messages, because the server counts
// storage overhead as well as payloads.
constexpr double kNearLimit = 0.9;

}  // namespace

std::string numbers_text(const std::vector<std::uint64_t>& all) {
  constexpr std::size_t kShown = 5;
  std::vector<std::string> first;
  for (std::size_t i = 0; i < std::min(all.size(), kShown); ++i)
    first.push_back(std::to_string(all[i]));
  return base::join(first, ", ") + (all.size() > kShown ? ", …" : "");
}

bool StreamLedger::Consumer::is_filtered() const {
  return !config["filter_subject"].text().empty() || !config["filter_subjects"].items().empty();
}

bool StreamLedger::Consumer::has_finished(std::uint64_t sequence) const {
  const auto at = deliveries.find(sequence);
  return at != deliveries.end() && (!acknowledges() || at->second != Delivery::delivered);
}

// Returns the expected ack floor. Stops at a gap, which may be a lost delivery that the server
// still counts as unacknowledged.
std::uint64_t StreamLedger::Consumer::floor() const {
  std::uint64_t floor = 0;
  for (const auto& [sequence, delivery] : deliveries) {
    const bool is_next = floor == 0 || sequence == floor + 1;
    if (!is_next || delivery != Delivery::confirmed) break;
    floor = sequence;
  }
  return floor;
}

void StreamLedger::stored(std::uint64_t sequence,
                          std::uint64_t number,
                          const std::string& subject) {
  if (const auto at = messages_.find(sequence);
      at != messages_.end() && at->second.number != number)
    reused_.push_back(sequence);
  messages_[sequence] = {.number = number, .subject = subject};
}

void StreamLedger::add_consumer(const Json& config) {
  consumers_[config["durable_name"].text()] = {.config = config};
}

void StreamLedger::delivered(const std::string& consumer, std::uint64_t sequence) {
  auto& own = consumers_.at(consumer);
  const auto [delivery, is_new] = own.deliveries.try_emplace(sequence, Delivery::delivered);
  if (!is_new && delivery->second == Delivery::confirmed) own.repeated.push_back(sequence);
}

void StreamLedger::acknowledged(const std::string& consumer, std::uint64_t sequence) {
  auto& delivery = consumers_.at(consumer).deliveries[sequence];
  if (delivery == Delivery::delivered) delivery = Delivery::acknowledged;
}

void StreamLedger::confirmed(const std::string& consumer,
                             std::uint64_t sequence,
                             base::WallTime time) {
  auto& own = consumers_.at(consumer);
  own.deliveries[sequence] = Delivery::confirmed;
  own.first_confirmed.try_emplace(sequence, time);
}

std::size_t StreamLedger::forget_repeats(base::WallTime from, base::WallTime until) {
  std::size_t count = 0;
  for (auto& entry : consumers_) {
    auto& consumer = entry.second;
    count += std::erase_if(consumer.repeated, [&](std::uint64_t sequence) {
      const auto time = consumer.first_confirmed.at(sequence);
      return from <= time && time <= until;
    });
  }
  return count;
}

std::size_t StreamLedger::forget_last_acknowledgments() {
  const auto is_gap = [](std::uint64_t one, std::uint64_t next) { return next != one + 1; };
  std::size_t count = 0;
  for (auto& [name, consumer] : consumers_) {
    const auto all = std::exchange(consumer.repeated, {});
    for (auto first = all.begin(); first != all.end();) {
      const auto last = std::min(std::adjacent_find(first, all.end(), is_gap), all.end() - 1);
      const auto span = consumer.first_confirmed.at(*last) - consumer.first_confirmed.at(*first);
      if (std::chrono::abs(span) > std::chrono::seconds(1))
        consumer.repeated.insert(consumer.repeated.end(), first, last + 1);
      first = last + 1;
    }
    count += all.size() - consumer.repeated.size();
  }
  return count;
}

std::uint64_t StreamLedger::confirmed_count() const {
  std::uint64_t count = 0;
  for (const auto& [name, consumer] : consumers_) {
    count += static_cast<std::uint64_t>(
        std::count_if(consumer.deliveries.begin(), consumer.deliveries.end(), [](const auto& each) {
          return each.second == Delivery::confirmed;
        }));
  }
  return count;
}

// A work queue removes a message once its consumer acks it or another stream copies it. An interest
// stream removes it once all consumers ack it. Consumer filters are not evaluated, so a filtered
// consumer is assumed not to need the message.
bool StreamLedger::may_be_removed(std::uint64_t sequence) const {
  const auto retention = config_["retention"].text();
  const auto finished = [&](const auto& each) { return each.second.has_finished(sequence); };
  const auto is_copied = [&](const std::string& filter) {
    return config_["subject_transform"].is_object() ||
           nats::covers_subject(filter, messages_.at(sequence).subject);
  };
  if (retention == "workqueue")
    return std::ranges::any_of(consumers_, finished) || std::ranges::any_of(copied_, is_copied);
  if (retention != "interest") return false;
  return std::all_of(consumers_.begin(), consumers_.end(), [&](const auto& each) {
    return each.second.is_filtered() || finished(each);
  });
}

std::map<std::uint64_t, std::uint64_t> StreamLedger::expected(const Json& state,
                                                              std::chrono::nanoseconds age) const {
  const auto max_messages = config_["max_msgs"].integer();
  const auto max_bytes = config_["max_bytes"].integer();
  const auto max_age = config_["max_age"].integer();
  const auto per_subject = config_["max_msgs_per_subject"].integer();
  const bool is_full =
      (max_messages > 0 && state["messages"].integer() >= max_messages) ||
      (max_bytes > 0 && state["bytes"].real(static_cast<double>(state["bytes"].integer())) >=
                            kNearLimit * static_cast<double>(max_bytes)) ||
      (max_age > 0 && age.count() >= max_age);
  const auto first = is_full ? static_cast<std::uint64_t>(state["first_seq"].integer()) : 0;

  std::map<std::uint64_t, std::uint64_t> expected;
  std::map<std::string, std::int64_t> newer;  // messages after this one, by subject
  for (auto at = messages_.rbegin(); at != messages_.rend(); ++at) {
    const auto& [sequence, message] = *at;
    const bool is_replaced = per_subject > 0 && newer[message.subject]++ >= per_subject;
    if (sequence >= first && !is_replaced && !may_be_removed(sequence))
      expected[sequence] = message.number;
  }
  return expected;
}

std::vector<std::string> StreamLedger::consumer_violations(
    const std::map<std::string, Json>& infos) const {
  std::vector<std::string> violations;
  for (const auto& [name, consumer] : consumers_) {
    if (!consumer.repeated.empty()) {
      violations.push_back(
          fmt::format("consumer {}: {} messages were redelivered after a confirmed ack: {}",
                      name,
                      consumer.repeated.size(),
                      numbers_text(consumer.repeated)));
    }

    const auto info = infos.find(name);
    if (info == infos.end() || !info->second["ack_floor"].is_object()) {
      violations.push_back(fmt::format("consumer {}: missing", name));
      continue;
    }
    const auto floor =
        static_cast<std::uint64_t>(info->second["ack_floor"]["stream_seq"].integer());
    if (consumer.acknowledges() && floor < consumer.floor()) {
      violations.push_back(
          fmt::format("consumer {}: the ack floor is {}, but acks were confirmed up to {}",
                      name,
                      floor,
                      consumer.floor()));
    }
  }
  return violations;
}

}  // namespace rehearsal
