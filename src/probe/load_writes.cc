// SPDX-License-Identifier: Apache-2.0
#include "probe/load_writes.h"

#include "probe/test_message.h"

#include <algorithm>

#include <fmt/format.h>

namespace probe {

namespace {

using Kind = Write::Kind;

constexpr std::uint64_t kWritesPerFeature = 4;
constexpr auto kFeatureDelay = std::chrono::seconds(2);
constexpr std::string_view kDistantSchedule = "distant schedule";
constexpr std::chrono::seconds kDistantDelay = std::chrono::hours(24);
// With a shorter time limit, the stream may forget a message before its duplicate is sent.
constexpr base::nanoseconds kMinMemoryOfStream = std::chrono::minutes(1);

// Returns a batch of two messages. An atomic batch is controlled by headers. A fast batch uses the
// reply subject: ID, flow, gap mode, sequence and operation.
Write make_batch(Write::Message first, Write::Message last, const std::string& id, bool is_atomic) {
  if (is_atomic) {
    first.headers = {{"Nats-Batch-Id", id}, {"Nats-Batch-Sequence", "1"}};
    last.headers = {
        {"Nats-Batch-Id", id}, {"Nats-Batch-Sequence", "2"}, {"Nats-Batch-Commit", "1"}};
  } else {
    first.reply_suffix = "." + id + ".10.fail.1.0.$FI";
    last.reply_suffix = "." + id + ".10.fail.2.2.$FI";
  }
  return {.kind = Kind::batch, .messages = {std::move(first), std::move(last)}};
}

}  // namespace

bool LoadWrites::is_key(std::uint64_t number) const {
  return config_["max_msgs_per_subject"].integer() > 0 && subjects_.is_unique(number);
}

bool LoadWrites::keeps_last_message() const {
  const auto max_age = config_["max_age"].integer();
  return config_["retention"].text("limits") == "limits" &&
         !config_["allow_msg_counter"].boolean() &&
         (max_age <= 0 || max_age >= kMinMemoryOfStream.count());
}

Write LoadWrites::plain_write(std::uint64_t number, std::size_t size) const {
  const auto subject = subjects_.subject(number);
  if (config_["allow_msg_counter"].boolean())
    return {.kind = Kind::increment, .messages = {{subject, "", {{"Nats-Incr", "+1"}}}}};
  net::Headers headers = {{"Nats-Msg-Id", std::to_string(number)}};
  if (is_key(number)) headers.emplace_back("Nats-Expected-Last-Subject-Sequence", "0");
  return {.messages = {{subject, make_message(number, size), std::move(headers)}}};
}

Write LoadWrites::write(std::uint64_t number, std::size_t size, base::WallTime now) const {
  std::vector<std::string_view> features;
  for (const auto* key :
       {"allow_msg_ttl", "allow_atomic", "allow_batched", "allow_msg_schedules"}) {
    if (config_[key].boolean()) features.emplace_back(key);
  }
  if (!subjects_.is_unique(number) || !subjects_.is_unique(number + 1) || !keeps_last_message())
    std::erase(features, "allow_msg_schedules");
  if (config_["allow_msg_schedules"].boolean() && subjects_.is_unique(number))
    features.push_back(kDistantSchedule);
  if (features.empty() || number % kWritesPerFeature != 0 || config_["allow_msg_counter"].boolean())
    return plain_write(number, size);

  const auto feature = features[number / kWritesPerFeature % features.size()];
  Write::Message message{subjects_.subject(number), make_message(number, size)};
  if (feature == "allow_msg_ttl") {
    const auto ttl = std::max<std::chrono::seconds>(
        kFeatureDelay,
        std::chrono::ceil<std::chrono::seconds>(
            base::nanoseconds(config_["subject_delete_marker_ttl"].integer())));
    message.headers = {{"Nats-TTL", fmt::format("{}s", ttl.count())}};
    return {.kind = Kind::expiring, .messages = {message}, .delay = ttl};
  }

  if (feature == "allow_msg_schedules" || feature == kDistantSchedule) {
    const auto delay = feature == kDistantSchedule ? kDistantDelay : kFeatureDelay;
    message.headers = {{"Nats-Schedule", "@at " + base::format_time(now + delay)},
                       {"Nats-Schedule-Target", subjects_.subject(number + 1)}};
    if (feature == kDistantSchedule) return {.messages = {message}};
    return {.kind = Kind::scheduled, .messages = {message}, .delay = delay};
  }

  return make_batch(std::move(message),
                    {subjects_.subject(number + 1), make_message(number + 1, size)},
                    fmt::format("batch{}", number),
                    feature == "allow_atomic");
}

Write LoadWrites::duplicate(std::uint64_t number, std::size_t size) const {
  const auto window = config_["duplicate_window"].integer(kMinMemoryOfStream.count());
  if (!keeps_last_message() || window < kMinMemoryOfStream.count()) return {};
  return plain_write(number, size);
}

Write LoadWrites::conflict(std::uint64_t number, std::size_t size) const {
  if (!keeps_last_message() || !is_key(number)) return {};
  return {.messages = {{subjects_.subject(number),
                        make_message(number, size),
                        {{"Nats-Expected-Last-Subject-Sequence", "0"}}}}};
}

}  // namespace probe
