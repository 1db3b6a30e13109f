// SPDX-License-Identifier: Apache-2.0
#include "cluster/flow_watch.h"

#include "base/units.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace cluster {

const findings::Kind kMessagesSkipped(
    {.id = "messages-skipped",
     .severity = findings::Severity::note,
     .why = "Publishers have got a confirmation for messages that this consumer may never receive.",
     .explanation =
         "The consumer of an interest stream received nothing for at least 15 seconds, although "
         "its clients waited. Another replica kept messages that were not pending on the server of "
         "the consumer. That server may have dropped them, as in edited-filter. natsctl cannot "
         "tell, so it does not call the stream complete."});

namespace {

constexpr auto kMaxDelayOfEffect = std::chrono::seconds(10);  // after the end of a step
constexpr int kMinAdvances = 4;
constexpr int kMinMissedAdvances = 10;

// Clients abandon an ephemeral consumer and create another one.
bool is_watched(const RaftGroupView& group) {
  return !group.is_ephemeral() && !nats::is_internal(*group.replicas.front().stream);
}

std::string in_whole_seconds(base::nanoseconds duration) {
  return base::format_duration(std::chrono::round<std::chrono::seconds>(duration));
}

// Returns whether the leader of a consumer has no pending message, while another replica of its interest
// stream has been keeping some for a consumer.
bool skips_messages(const RaftGroupView& stream, const GroupReplica& leader) {
  if (leader.stream->config.retention != "interest" || leader.consumer->num_pending > 0)
    return false;
  const auto& own = leader.stream->state;
  return std::ranges::any_of(stream.replicas, [&](const GroupReplica& other) {
    const auto& kept = other.stream->state;
    return kept.messages > own.messages && kept.first_seq < own.first_seq &&
           time_of_message(kept.first_ts) + kMinStall / 3 < other.sample->jsz.now;
  });
}

struct Evidence {
  Stall::Cause cause;
  std::string clause;
};

// Returns why a silent consumer should deliver; nothing if it need not.
std::optional<Evidence> find_reason_to_deliver(const nats::ConsumerDetail& consumer,
                                               bool may_skip_messages) {
  const auto limit = consumer.config.max_ack_pending;
  if (consumer.paused || (limit > 0 && std::cmp_greater_equal(consumer.num_ack_pending, limit)))
    return std::nullopt;
  const bool is_awaited = consumer.num_waiting > 0 || consumer.push_bound;
  if (is_awaited && (consumer.num_pending > 0 || may_skip_messages))
    return Evidence{Stall::Cause::no_deliveries, ", although its clients wait"};
  if (consumer.num_pending > 0 && consumer.num_ack_pending == 0)
    return Evidence{Stall::Cause::no_requests, ", because no client asks for its messages"};
  return std::nullopt;
}

}  // namespace

bool FlowWatch::Flow::is_steady() const {
  return advances >= kMinAdvances && (seen - last_advance) * (advances - 1) >=
                                         (last_advance - first_advance) * kMinMissedAdvances;
}

void FlowWatch::begin_step(const std::string& id) {
  const std::lock_guard lock(mutex_);
  step_ = id;
  step_ended_.reset();
}

void FlowWatch::end_step(base::Time time) {
  const std::lock_guard lock(mutex_);
  step_ended_ = time;
}

void FlowWatch::note_silence(Flow& flow, base::Time time) const {
  flow.seen = time;
  if (flow.step) return;
  flow.step = step_ended_ && time - *step_ended_ > kMaxDelayOfEffect ? "" : step_;
}

void FlowWatch::update(Flow& flow, const RaftGroupView& group) const {
  const auto* leader = group.leader();
  const auto time = (leader ? *leader : group.replicas.front()).sample->requested;
  if (time <= flow.seen) return;
  if (!leader) return note_silence(flow, time);
  const auto counter =
      leader->consumer ? leader->consumer->delivered.consumer_seq : leader->stream->state.last_seq;
  const auto previous = std::exchange(flow.leader, leader->node);
  const bool has_advanced = std::exchange(flow.counter, counter) != counter && !previous.empty();
  // What a new leader reports at first may be the work of the previous one.
  if (previous.empty() || (has_advanced && previous == leader->node))
    flow.flowing_leader = leader->node;
  if (!has_advanced) return note_silence(flow, time);
  if (flow.advances++ == 0) flow.first_advance = time;
  flow.last_advance = flow.seen = time;
  flow.step.reset();
}

std::optional<Stall> FlowWatch::find_stall(const std::string& key, const RaftGroups& groups) const {
  const auto& flow = flows_.at(key);
  const auto silence = flow.seen - flow.last_advance;
  if (flow.advances == 0 || silence < kMinStall || flow.step.value_or("").empty())
    return std::nullopt;
  const auto group = groups.find(key);
  const auto* leader = group == groups.end() ? nullptr : group->second.leader();
  std::optional<Evidence> evidence;
  bool may_skip = false;
  if (!leader) {
    evidence = {Stall::Cause::no_leader, ", because it has no leader"};
  } else if (flow.is_steady() && !leader->consumer) {
    evidence = {Stall::Cause::no_messages, ", which is fine if its publishers have ended"};
  } else if (flow.is_steady()) {
    may_skip = skips_messages(groups.at(group->second.stream_key()), *leader);
    evidence = find_reason_to_deliver(*leader->consumer, may_skip);
  }
  if (!evidence) return std::nullopt;
  const bool has_moved =
      evidence->cause == Stall::Cause::no_deliveries && flow.leader != flow.flowing_leader;
  return Stall{.key = key,
               .what = fmt::format("{} has {} nothing for {}{}",
                                   flow.name,
                                   flow.name.starts_with("stream") ? "stored" : "delivered",
                                   in_whole_seconds(silence),
                                   evidence->clause),
               .step = *flow.step,
               .cause = evidence->cause,
               .previous_leader = has_moved ? flow.flowing_leader : "",
               .may_skip_messages = may_skip};
}

std::vector<std::string> FlowWatch::observe(const Snapshot& now, base::Time time) {
  const std::lock_guard lock(mutex_);
  const auto groups = cache_.of(now, SampleSelection::latest);
  if (std::exchange(groups_, groups) != groups) {
    for (const auto& [key, group] : *groups) {
      if (!is_watched(group)) continue;
      auto at = flows_.find(key);
      if (at == flows_.end()) at = flows_.emplace(key, Flow{.name = group.name()}).first;
      update(at->second, group);
    }
  }
  // A group that no server reports is offline with its only server, or out of sight, or deleted.
  for (auto at = flows_.begin(); at != flows_.end();) {
    const auto* server = groups->contains(at->first) ? nullptr : now.find(at->second.leader);
    if (server && server->refused) note_silence(at->second, time);
    const bool is_deleted = server && server->jetstream && server->healthz && server->healthz->ok();
    at = is_deleted ? flows_.erase(at) : std::next(at);
  }
  std::set<std::string> known;
  for (const auto& stall : std::exchange(stalls_, {}))
    known.insert(stall.key);
  std::vector<std::string> news;
  std::string stalled_prefix;  // a stream precedes its consumers
  for (const auto& [key, flow] : flows_) {
    if (!stalled_prefix.empty() && key.starts_with(stalled_prefix)) continue;
    if (auto stall = find_stall(key, *groups)) {
      if (!known.contains(key)) news.push_back(stall->what + "; that began with " + stall->step);
      if (stall->may_skip_messages) in_doubt_.insert(path_of(key));
      if (stall->cause == Stall::Cause::no_leader) stalled_prefix = key + " > ";
      stalls_.push_back(*std::move(stall));
    } else if (known.contains(key) && flow.seen - flow.last_advance < kMinStall) {
      news.push_back(flow.name + " flows again");
    }
  }
  return news;
}

std::set<std::string> FlowWatch::consumers_in_doubt() const {
  const std::lock_guard lock(mutex_);
  return in_doubt_;
}

std::vector<Stall> FlowWatch::stalls() const {
  const std::lock_guard lock(mutex_);
  return stalls_;
}

}  // namespace cluster
