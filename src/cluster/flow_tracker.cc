// SPDX-License-Identifier: Apache-2.0
#include "cluster/flow_tracker.h"

#include "base/units.h"
#include "cluster/lost_leader.h"
#include "cluster/ordered_consumers.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace cluster {

const findings::Kind kMessagesSkipped(
    {.id = "messages-skipped",
     .severity = findings::Severity::note,
     .why = "Publishers received acks for messages that this consumer may never receive.",
     .explanation =
         "A consumer on an interest stream received nothing for at least 15 seconds while its "
         "clients were waiting. Another replica held messages that were not pending on the "
         "consumer's server, which may have dropped them (see edited-filter). natsctl cannot "
         "confirm this, so it does not report the stream as complete."});

namespace {

constexpr auto kMaxDelayOfEffect = std::chrono::seconds(10);  // after the end of a step
constexpr auto kMinDelay = std::chrono::seconds(3);
constexpr int kMinAdvances = 4;
constexpr int kMinMissedAdvances = 10;

// Ephemeral consumers are not watched, because clients routinely abandon and recreate them.
bool is_watched(const RaftGroupView& group) {
  return !group.is_ephemeral() && !nats::is_internal(*group.replicas.front().stream);
}

std::string in_whole_seconds(base::nanoseconds duration) {
  return base::format_duration(std::chrono::round<std::chrono::seconds>(duration));
}

// Returns whether the consumer leader reports no pending messages, although another replica of its
// interest stream still retains older messages.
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

bool has_client_exited(const Snapshot& now, base::WallTime time) {
  const auto is_near = [&](base::WallTime exit) {
    return std::chrono::abs(exit - time) < std::chrono::milliseconds(1500);
  };
  return std::ranges::any_of(now.nodes, [&](const auto& node) {
    return node.second.auth_results &&
           std::ranges::any_of(node.second.auth_results->exits, is_near);
  });
}

struct Evidence {
  Stall::Cause cause;
  std::string clause;
};

// Returns why an idle consumer should be delivering, or nullopt if it is legitimately idle.
std::optional<Evidence> find_reason_to_deliver(const nats::ConsumerDetail& consumer,
                                               bool may_skip_messages) {
  if (consumer.paused || is_at_ack_limit(consumer)) return std::nullopt;
  const bool is_awaited = has_request(consumer);
  if (is_awaited && (consumer.num_pending > 0 || may_skip_messages))
    return Evidence{Stall::Cause::no_deliveries, ", although clients are waiting"};
  if (consumer.num_pending > 0 && consumer.num_ack_pending == 0)
    return Evidence{Stall::Cause::no_requests, ", because no client is requesting them"};
  return std::nullopt;
}

}  // namespace

bool FlowTracker::Flow::has_missed(int count, base::Time since) const {
  return advances > 1 && (seen - since) * (advances - 1) >= (last_advance - first_advance) * count;
}

bool FlowTracker::Flow::is_steady() const {
  return advances >= kMinAdvances && has_missed(kMinMissedAdvances, last_advance);
}

// Returns the duration of an unusual backlog. A delay is informational, so it needs less evidence
// than a stall.
base::nanoseconds FlowTracker::Flow::delay() const {
  constexpr int kMinSamples = 3;
  const bool is_unusual = backlog_since && seen - *backlog_since >= kMinDelay &&
                          advances >= kMinSamples && has_missed(kMinSamples, *backlog_since);
  return is_unusual ? seen - *backlog_since : base::nanoseconds();
}

void FlowTracker::update_delays(const Snapshot& now) {
  delays_.stalled.clear();
  for (auto& [key, flow] : flows_) {
    // The usual pace, which shows that such a pause was unusual, is known only afterwards.
    if (follows_kill_ && flow.first_backlog >= kMinDelay && flow.first_backlog > delays_.longest &&
        flow.has_missed(kMinAdvances, flow.seen - flow.first_backlog)) {
      delays_.longest = flow.first_backlog;
      delays_.longest_of = path_of(key);
    }
    const auto delay = flow.delay();
    if (delay == base::nanoseconds()) continue;
    flow.has_exited |= flow.has_no_requests && has_client_exited(now, flow.last_delivery);
    if (flow.has_exited) continue;
    if (!flow.has_no_requests || delay > std::min(2 * flow.longest_break, kMinStall))
      delays_.stalled.push_back(path_of(key));
    if (delay <= delays_.longest || flow.step.value_or("").empty()) continue;
    delays_.longest = delay;
    delays_.longest_of = path_of(key);
  }
}

ConsumerDelays FlowTracker::consumer_delays() const {
  const std::lock_guard lock(mutex_);
  auto delays = delays_;
  // Add consumers that may be skipping messages, because their leaders report no backlog.
  for (const auto& stall : stalls_) {
    if (stall.may_skip_messages) delays.stalled.push_back(path_of(stall.key));
  }
  return delays;
}

void FlowTracker::remember_streams(const Baseline& before) {
  const std::lock_guard lock(mutex_);
  outages_.remember_streams(before);
}

void FlowTracker::remember_work(const Baseline& before, std::set<std::string> stuck) {
  const std::lock_guard lock(mutex_);
  stuck_before_ = std::move(stuck);
  const auto first = before.find(kWholeCluster);
  if (first == before.end() || !first->second.jetstream) return;
  for (const auto& [key, consumer] : first->second.jetstream->consumers)
    floors_before_[key] = consumer.ack_floor;
}

void FlowTracker::continue_measuring(const Outages& earlier,
                                     base::nanoseconds gap,
                                     bool was_killed) {
  const std::lock_guard lock(mutex_);
  outages_.continue_outages(earlier.offline_for, gap);
  follows_kill_ = was_killed;
}

Outages FlowTracker::outages() const {
  const std::lock_guard lock(mutex_);
  return outages_.outages();
}

void FlowTracker::begin_step(const std::string& id) {
  const std::lock_guard lock(mutex_);
  step_ = id;
  step_ended_.reset();
}

void FlowTracker::end_step(base::Time time) {
  const std::lock_guard lock(mutex_);
  step_ended_ = time;
}

void FlowTracker::note_silence(Flow& flow, base::Time time) const {
  flow.seen = time;
  if (flow.step) return;
  flow.step = step_ended_ && time - *step_ended_ > kMaxDelayOfEffect ? "" : step_;
}

void FlowTracker::update(Flow& flow, const RaftGroupView& group) const {
  const auto* leader = group.leader();
  const auto time = (leader ? *leader : group.replicas.front()).sample->requested;
  if (time <= flow.seen || (!leader && !has_lost_leader(group))) return;
  flow.leaderless_since =
      leader ? std::nullopt : std::optional(flow.leaderless_since.value_or(flow.seen));
  flow.first_leaderless =
      leader ? std::nullopt : std::optional(flow.first_leaderless.value_or(time));
  if (!leader) return note_silence(flow, time);

  const auto counter =
      leader->consumer ? leader->consumer->delivered.consumer_seq : leader->stream->state.last_seq;
  const auto previous = std::exchange(flow.leader, leader->node);
  const bool has_advanced = std::exchange(flow.counter, counter) != counter && !previous.empty();
  // A new leader's first report may include progress made by the previous leader.
  if (previous.empty() || (has_advanced && previous == leader->node))
    flow.flowing_leader = leader->node;

  if (has_advanced && flow.has_no_requests)
    flow.longest_break = std::max(flow.longest_break, flow.delay());
  const auto* consumer = leader->consumer;
  flow.has_no_requests = consumer && !has_request(*consumer) && consumer->num_ack_pending == 0;
  const bool has_backlog = !has_advanced && leader->consumer && leader->consumer->num_pending > 0 &&
                           !leader->consumer->paused;
  if (has_advanced && flow.advances == 0 && flow.backlog_since)
    flow.first_backlog = time - *flow.backlog_since;
  const auto since = flow.seen == base::Time() ? time : flow.seen;
  flow.backlog_since =
      has_backlog ? std::optional(flow.backlog_since.value_or(since)) : std::nullopt;
  if (!has_advanced) return note_silence(flow, time);

  if (flow.advances++ == 0) flow.first_advance = time;
  flow.last_advance = flow.seen = time;
  flow.step.reset();
  flow.last_delivery = leader->sample->jsz.now;
  flow.has_exited = false;
}

std::optional<Stall> FlowTracker::find_stall(const std::string& key,
                                             const RaftGroups& groups) const {
  const auto& flow = flows_.at(key);
  const auto silence = flow.seen - flow.last_advance;
  if (flow.has_exited || silence < kMinStall || flow.step.value_or("").empty()) return std::nullopt;

  const auto group = groups.find(key);
  const auto* leader = group == groups.end() ? nullptr : group->second.leader();
  std::optional<Evidence> evidence;
  bool may_skip = false;
  if (!leader) {
    // An idle group may be in an ordinary election.
    if (flow.seen - flow.leaderless_since.value_or(flow.seen) < kMinStall) return std::nullopt;
    evidence = {Stall::Cause::no_leader, ", because it has no leader"};
  } else if (flow.is_steady() && !leader->consumer) {
    evidence = {Stall::Cause::no_messages, ", which is expected if its publishers have stopped"};
  } else if (flow.is_steady()) {
    may_skip = skips_messages(groups.at(group->second.stream_key()), *leader);
    evidence = find_reason_to_deliver(*leader->consumer, may_skip);
  }
  if (!evidence) return std::nullopt;

  const bool has_moved =
      evidence->cause == Stall::Cause::no_deliveries && flow.leader != flow.flowing_leader;
  return Stall{.key = key,
               .what = fmt::format("{} has not {} any messages for {}{}",
                                   flow.name,
                                   flow.name.starts_with("stream") ? "stored" : "delivered",
                                   in_whole_seconds(silence),
                                   evidence->clause),
               .step = *flow.step,
               .cause = evidence->cause,
               .previous_leader = has_moved ? flow.flowing_leader : "",
               .may_skip_messages = may_skip};
}

void FlowTracker::observe_group(const RaftGroupView& group) {
  const auto* leader = group.leader();
  const bool is_asked = leader && leader->consumer && has_request(*leader->consumer) &&
                        !nats::is_internal(*leader->stream);
  const auto key = stable_consumer_key(group);
  if (!is_asked && !is_watched(group) && !has_work(group) && !flows_.contains(key)) return;
  auto& flow = flows_[key];
  // Ignore an old ordered consumer that the client has replaced but not deleted.
  if (flow.pull && is_replaced_by(group, flow.pull->name())) return;
  flow.is_reported = true;
  flow.has_leader |= leader != nullptr;

  if (is_asked && !flow.pull) flow.pull.emplace();
  if (leader && flow.pull) flow.pull->update(group);
  if (leader && has_work(group)) {
    flow.work.update(group, *groups_);
    if (stuck_before_.contains(group.path())) flow.work.assume_active();
    if (const auto floor = floors_before_.find(key); floor != floors_before_.end())
      flow.work.remember(*leader, floor->second);
  }
  if (!is_watched(group)) return;

  if (flow.name.empty()) flow.name = group.name();
  update(flow, group);
  if (group.consumer.empty())
    outages_.note_leaderless(group, flow.seen - flow.first_leaderless.value_or(flow.seen));
}

// A group that no server reports is offline along with its only server, unmonitored, or deleted.
void FlowTracker::observe_unreported(const Snapshot& now, base::Time time) {
  for (auto& [key, flow] : flows_) {
    const auto* server = flow.is_reported ? nullptr : now.find(flow.leader);
    if (server && server->is_port_closed()) {
      flow.leaderless_since = flow.leaderless_since.value_or(flow.seen);
      note_silence(flow, time);
    }
    if (server && server->jetstream && server->healthz && server->healthz->ok()) {
      outages_.forget_stream(key);
      flow = {.pull = std::move(flow.pull)};
    }
  }
  std::erase_if(flows_, [](const auto& entry) {
    const auto& flow = entry.second;
    return !flow.is_reported && flow.name.empty() && !flow.pull &&
           !flow.work.work().progress.is_active();
  });
}

void FlowTracker::observe(const Snapshot& now, base::Time time) {
  const std::lock_guard lock(mutex_);
  if (const auto groups = shared_raft_groups(now); std::exchange(groups_, groups) != groups) {
    for (auto& [key, flow] : flows_)
      flow.is_reported = flow.has_leader = false;
    for (const auto& [key, group] : *groups)
      observe_group(group);
    for (auto& [key, flow] : flows_) {
      if (flow.pull && !flow.has_leader && !flow.pull->note_absence(time)) flow.pull.reset();
    }
  }
  observe_unreported(now, time);
  update_delays(now);
  outages_.observe(now, time);
  update_stalls();
}

void FlowTracker::update_stalls() {
  std::set<std::string> known;
  for (const auto& stall : std::exchange(stalls_, {})) {
    if (stall.cause != Stall::Cause::no_messages) known.insert(stall.key);
  }

  std::set<std::string> leaderless;  // a stream precedes its consumers
  for (const auto& [key, flow] : flows_) {
    if (flow.advances == 0 || leaderless.contains(key.substr(0, key.rfind('/')))) continue;
    if (auto stall = find_stall(key, *groups_)) {
      // Do not blame a step if clients stop publishing or pulling, which is normal for cron jobs.
      if (!known.contains(key) && stall->cause != Stall::Cause::no_messages)
        news_.push_back(stall->what + (stall->cause == Stall::Cause::no_requests
                                           ? ""
                                           : "; the stall began with step " + stall->step));
      if (stall->may_skip_messages) in_doubt_.insert(path_of(key));
      if (stall->cause == Stall::Cause::no_leader) leaderless.insert(key);
      stalls_.push_back(*std::move(stall));
    } else if (known.contains(key) && flow.seen - flow.last_advance < kMinStall) {
      news_.push_back(flow.name + " is no longer stalled");
    }
  }
}

std::vector<std::string> FlowTracker::take_news() {
  const std::lock_guard lock(mutex_);
  return std::exchange(news_, {});
}

std::set<std::string> FlowTracker::consumers_in_doubt() const {
  const std::lock_guard lock(mutex_);
  return in_doubt_;
}

std::vector<Stall> FlowTracker::stalls() const {
  const std::lock_guard lock(mutex_);
  return stalls_;
}

bool FlowTracker::has_active_pulls(base::Time time) const {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(flows_, [&](const auto& one) {
    return one.second.pull && one.second.pull->is_pulling(time);
  });
}

bool FlowTracker::is_unsettled(base::Time time) const {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(flows_, [&](const auto& one) {
    return one.second.pull && one.second.pull->is_unsettled(time);
  });
}

std::vector<LostPull> FlowTracker::lost_pulls() const {
  const std::lock_guard lock(mutex_);
  std::vector<LostPull> all;
  for (const auto& [key, flow] : flows_) {
    auto lost = flow.pull ? flow.pull->lost_pull() : std::nullopt;
    if (!lost) continue;
    for (const auto& [other_key, other] : flows_) {
      if (other.pull && other.pull->has_stopped_with(*flow.pull))
        lost->idle_consumers.push_back(other.pull->deliveries());
    }
    all.push_back(*std::move(lost));
  }
  return all;
}

std::vector<std::string> FlowTracker::stalled_consumers() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> stalled;
  for (const auto& [key, flow] : flows_) {
    if (flow.pull && flow.pull->is_stalled()) stalled.push_back(flow.pull->path());
  }
  return stalled;
}

std::vector<Work> FlowTracker::work() const {
  const std::lock_guard lock(mutex_);
  std::vector<Work> all;
  for (const auto& [key, flow] : flows_) {
    if (!flow.has_leader || !flow.work.work().progress.is_active()) continue;
    all.push_back(flow.work.work());
    all.back().has_exited = flow.has_exited;
  }
  return all;
}

}  // namespace cluster
