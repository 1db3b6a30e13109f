// SPDX-License-Identifier: Apache-2.0
#include "cluster/store_check.h"

#include "base/base64.h"
#include "base/text.h"
#include "cluster/data_loss.h"
#include "cluster/raft_groups.h"

#include <algorithm>
#include <set>
#include <utility>

namespace cluster {

namespace {

// A TTL is a number of seconds, a duration, or "never".
// Source: nats-server server/stream.go, parseMessageTTL.
std::optional<base::WallTime> end_of_ttl(base::WallTime stored, const std::string& ttl) {
  if (ttl == "never" || ttl == "0") return std::nullopt;
  const auto duration = base::parse_duration(base::parse_int(ttl) ? ttl + "s" : ttl);
  if (!duration) return stored;
  if (*duration > base::WallTime::max() - stored) return std::nullopt;
  return stored + *duration;
}

// A limit per subject and a rollup remove from the front of a subject, when it gets a new message.
bool may_have_been_replaced(const SampledMessage& message,
                            const StreamSample& sample,
                            const nats::StreamDetail& now,
                            const SubjectEnds& subject) {
  const auto& config = now.config;
  const auto known = sample.state.last_seq;
  const bool has_limit = config.max_msgs_per_subject > 0;
  if (now.state.last_seq <= known || message.subject.empty() ||
      (!has_limit && !config.allow_rollup_hdrs))
    return false;
  if (config.allow_rollup_hdrs && now.state.first_seq > known) return true;  // of the whole stream
  if (subject.first && subject.first->sequence <= message.sequence) return false;
  // The message that replaced it may have had a TTL.
  if (config.allow_msg_ttl && (has_limit || !subject.first || subject.first->sequence > known))
    return true;
  return subject.last && subject.last->sequence > known &&
         (has_limit || (subject.first && subject.first->is_rollup));
}

}  // namespace

SampledMessage SampledMessage::from_json(const base::Json& message) {
  SampledMessage sampled{.sequence = message["seq"].unsigned_integer(),
                         .subject = message["subject"].text(),
                         .time = time_of_message(message["time"].text())};
  const auto headers = base::from_base64(message["hdrs"].text());
  for (const auto& line : base::split(headers ? *headers : std::string(), '\n')) {
    const auto colon = line.find(':');
    if (colon == std::string::npos) continue;
    const auto name = line.substr(0, colon);
    if (name == "Nats-Rollup") sampled.is_rollup = true;
    if (name == "Nats-Schedule") sampled.expires = sampled.time;
    if (name == "Nats-TTL" && !sampled.expires)
      sampled.expires = end_of_ttl(sampled.time, std::string(base::trim(line.substr(colon + 1))));
  }
  return sampled;
}

std::vector<std::uint64_t> choose_sample(const nats::StreamState& state) {
  constexpr std::uint64_t kMaxTransferredBytes = std::uint64_t{8} << 20;
  constexpr std::uint64_t kMinMessages = 16;
  constexpr std::uint64_t kMaxMessages = 64;
  constexpr std::uint64_t kGrowth = 4;  // of the distances at the front
  if (state.messages == 0 || state.last_seq < state.first_seq) return {};
  const auto size = std::max<std::uint64_t>(state.bytes / state.messages, 1);
  const auto count = std::clamp(kMaxTransferredBytes / size, kMinMessages, kMaxMessages);
  const auto span = (state.last_seq - state.first_seq) / (state.bytes / kMaxSampledBytes + 1);
  const auto step = span / count + 1;

  std::set<std::uint64_t> sequences = {state.first_seq + span};
  for (std::uint64_t i = 0; i <= span / step; ++i)
    sequences.insert(state.first_seq + (i * step));
  for (std::uint64_t distance = 1; distance < step; distance *= kGrowth)
    sequences.insert(state.first_seq + distance);
  return {sequences.begin(), sequences.end()};
}

// A server that cannot read a block responds that there is no message, although later ones exist.
// Observed on 2.9.10, 2.12.15 and 2.15.1.
std::vector<SampledMessage> parse_sample(const std::vector<std::uint64_t>& sequences,
                                         const std::vector<base::Json>& responses,
                                         std::uint64_t last_sequence) {
  std::vector<SampledMessage> messages;
  std::size_t confirmed = 0;
  for (std::size_t i = 0; i < responses.size(); ++i) {
    const auto earlier = messages.empty() ? SampledMessage() : messages.back();
    auto message = responses[i].is_null()
                       ? SampledMessage{.sequence = sequences.at(i), .time = earlier.time}
                       : SampledMessage::from_json(responses[i]);
    if (message.sequence > last_sequence || message.sequence <= earlier.sequence) continue;
    messages.push_back(std::move(message));
    if (!responses[i].is_null()) confirmed = messages.size();
  }
  messages.resize(confirmed);
  return messages;
}

bool may_have_been_removed(const SampledMessage& message,
                           const StreamSample& sample,
                           const nats::StreamDetail& now,
                           const SubjectEnds& subject,
                           base::WallTime time) {
  const auto& config = now.config;
  if (config.max_age > base::nanoseconds() && time - message.time >= config.max_age) return true;
  if (config.allow_msg_ttl || config.allow_msg_schedules) {
    if (message.expires && *message.expires <= time) return true;
  }
  const StreamBaseline before{.messages = sample.state.messages,
                              .first_seq = sample.state.first_seq,
                              .last_seq = sample.state.last_seq,
                              .bytes = sample.state.bytes};
  if (message.sequence < now.state.first_seq && max_evicted(before, now) > 0) return true;
  return may_have_been_replaced(message, sample, now, subject);
}

void StoreChecks::set_samples(std::map<std::string, StreamSample> samples) {
  const std::lock_guard lock(mutex_);
  samples_ = std::move(samples);
}

std::optional<StreamSample> StoreChecks::find_sample(const std::string& key) const {
  const std::lock_guard lock(mutex_);
  const auto at = samples_.find(key);
  return at == samples_.end() ? std::nullopt : std::optional(at->second);
}

void StoreChecks::add(const std::string& key, StoreCheck check) {
  const std::lock_guard lock(mutex_);
  const auto earlier = checks_.find(key);
  if (earlier != checks_.end() && !earlier->second.is_compared) check.is_compared = false;
  checks_[key] = std::move(check);
}

std::optional<StoreCheck> StoreChecks::find(const std::string& key) const {
  const std::lock_guard lock(mutex_);
  const auto at = checks_.find(key);
  return at == checks_.end() ? std::nullopt : std::optional(at->second);
}

}  // namespace cluster
