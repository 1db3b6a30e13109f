// SPDX-License-Identifier: Apache-2.0
#include "cluster/flow_watch.h"

#include "base/units.h"
#include "cluster/diagnosis.h"
#include "cluster/lost_leader.h"
#include "cluster/restart_risks.h"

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
constexpr auto kMaxShortOutage = std::chrono::seconds(5);
// The samples without a leader span less than the outage, by up to an interval at each end.
constexpr auto kMaxShortElection = kMaxShortOutage - std::chrono::seconds(2);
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

// Returns the nodes without which a stream or durable consumer is offline.
std::set<std::string> find_indispensable_nodes(const RaftGroups& groups) {
  std::set<std::string> nodes;
  for (const auto& [key, group] : groups) {
    if (group.is_ephemeral() || restart_risk(group) == nullptr) continue;
    for (const auto& replica : group.replicas)
      nodes.insert(replica.node);
  }
  return nodes;
}

std::set<std::string> find_stream_leaders(const RaftGroups& groups) {
  std::set<std::string> nodes;
  for (const auto& [key, group] : groups) {
    if (group.consumer.empty() && group.leader() != nullptr) nodes.insert(group.leader()->node);
  }
  return nodes;
}

struct Evidence {
  Stall::Cause cause;
  std::string clause;
};

// Returns why an idle consumer should be delivering, or nullopt if it is legitimately idle.
std::optional<Evidence> find_reason_to_deliver(const nats::ConsumerDetail& consumer,
                                               bool may_skip_messages) {
  const auto limit = consumer.config.max_ack_pending;
  if (consumer.paused || (limit > 0 && std::cmp_greater_equal(consumer.num_ack_pending, limit)))
    return std::nullopt;
  const bool is_awaited = consumer.num_waiting > 0 || consumer.push_bound;
  if (is_awaited && (consumer.num_pending > 0 || may_skip_messages))
    return Evidence{Stall::Cause::no_deliveries, ", although clients are waiting"};
  if (consumer.num_pending > 0 && consumer.num_ack_pending == 0)
    return Evidence{Stall::Cause::no_requests, ", because no client is requesting them"};
  return std::nullopt;
}

}  // namespace

bool FlowWatch::Flow::has_missed(int count, base::Time since) const {
  return advances > 1 && (seen - since) * (advances - 1) >= (last_advance - first_advance) * count;
}

bool FlowWatch::Flow::is_steady() const {
  return advances >= kMinAdvances && has_missed(kMinMissedAdvances, last_advance);
}

// Returns the duration of an unusual backlog. A delay is informational, so it needs less evidence
// than a stall.
base::nanoseconds FlowWatch::Flow::delay() const {
  constexpr auto kMinDelay = std::chrono::seconds(3);
  constexpr int kMinSamples = 3;
  const bool is_unusual = backlog_since && seen - *backlog_since >= kMinDelay &&
                          advances >= kMinSamples && has_missed(kMinSamples, *backlog_since);
  return is_unusual ? seen - *backlog_since : base::nanoseconds();
}

void FlowWatch::update_delays(const Snapshot& now) {
  delays_.stalled.clear();
  for (auto& [key, flow] : flows_) {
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

ConsumerDelays FlowWatch::consumer_delays() const {
  const std::lock_guard lock(mutex_);
  auto delays = delays_;
  // Add consumers that may be skipping messages, because their leaders report no backlog.
  for (const auto& stall : stalls_) {
    if (stall.may_skip_messages) delays.stalled.push_back(path_of(stall.key));
  }
  return delays;
}

// A single server is silent while it restarts, which is an outage.
void FlowWatch::update_unobserved(const Snapshot& now, base::Time time) {
  auto newest = last_response_;
  for (const auto& [node, sample] : now.nodes) {
    if ((sample.varz || sample.is_port_closed()) && last_healthy_.contains(node))
      newest = std::max(newest.value_or(sample.taken), sample.taken);
  }
  if (!newest) return;
  if (last_healthy_.size() < 2) newest = time;  // a gap then means that natsctl was suspended
  for (const auto& [node, last] : last_healthy_) {
    if ((last.is_indispensable || last.leads_stream) && now.find(node) != nullptr &&
        now.find(node)->contact == Contact::no_access &&
        diagnose(now, node).health == Health::unobserved)
      newest = last_response_.value_or(*newest);
  }
  const auto if_long = [](base::nanoseconds gap) {
    return gap > kMaxShortOutage ? gap : base::nanoseconds();
  };
  outages_.unobserved += if_long(*newest - last_response_.value_or(*newest));
  silence_ = if_long(time - *newest);
  last_response_ = newest;
}

bool FlowWatch::has_missing_stream(const std::string& node) const {
  return std::ranges::any_of(hosts_before_, [&](const auto& stream) {
    return stream.second == node && !groups_->contains(stream.first);
  });
}

void FlowWatch::update_outages(const Snapshot& now) {
  outages_.is_ongoing = false;
  for (const auto& [node, sample] : now.nodes) {
    const bool is_healthy = sample.varz && sample.healthz && sample.healthz->ok();
    const bool is_down = !is_healthy && is_offline(now, diagnose(now, node));
    // The server may have got its stream only after its last healthy sample.
    if (is_down && (indispensable_.contains(node) || has_missing_stream(node))) {
      const auto [at, is_first] = last_healthy_.try_emplace(
          node, HealthySample{{}, sample.taken, true, false, outages_.unobserved});
      at->second.is_indispensable = true;
      outages_.began_earlier |= is_first;
    }
    if (const auto at = last_healthy_.find(node); at != last_healthy_.end()) {
      auto& last = at->second;
      const auto gap =
          sample.taken - last.taken - (outages_.unobserved + silence_ - last.unobserved);
      last.has_been_silent |= !sample.varz;
      last.has_been_offline |= is_down || (sample.varz && last.server_id != sample.varz->server_id);
      if (last.is_indispensable && last.has_been_offline) {
        outages_.is_ongoing |= is_down;
        if (is_down || is_healthy)
          outages_.longest = std::max<base::nanoseconds>(outages_.longest, gap);
      } else if ((last.is_indispensable || last.leads_stream) && last.has_been_silent &&
                 is_healthy && last.server_id == sample.varz->server_id &&
                 gap > std::max<base::nanoseconds>(kMaxShortOutage, outages_.longest_silence)) {
        outages_.longest_silence = gap;
        outages_.silent_server = node;
      }
    }
    if (is_healthy)
      last_healthy_[node] = {sample.varz->server_id,
                             sample.taken,
                             indispensable_.contains(node),
                             leaders_.contains(node),
                             outages_.unobserved};
  }
}

void FlowWatch::remember_streams(const Baseline& before) {
  const std::lock_guard lock(mutex_);
  for (const auto& [node, baseline] : before) {
    if (!baseline.jetstream) continue;
    for (const auto& [key, stream] : baseline.jetstream->streams) {
      if (stream.storage != Storage::replicated) hosts_before_[key] = stream.leader;
    }
  }
}

Outages FlowWatch::outages() const {
  const std::lock_guard lock(mutex_);
  auto outages = outages_;
  outages.unobserved += silence_;
  return outages;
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
  flow.has_no_requests = consumer && consumer->num_waiting == 0 && !consumer->push_bound &&
                         consumer->num_ack_pending == 0;
  const bool has_backlog = !has_advanced && leader->consumer && leader->consumer->num_pending > 0 &&
                           !leader->consumer->paused;
  flow.backlog_since =
      has_backlog ? std::optional(flow.backlog_since.value_or(flow.seen)) : std::nullopt;
  if (!has_advanced) return note_silence(flow, time);

  if (flow.advances++ == 0) flow.first_advance = time;
  flow.last_advance = flow.seen = time;
  flow.step.reset();
  flow.last_delivery = leader->sample->jsz.now;
  flow.has_exited = false;
}

std::optional<Stall> FlowWatch::find_stall(const std::string& key, const RaftGroups& groups) const {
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

std::vector<std::string> FlowWatch::observe(const Snapshot& now, base::Time time) {
  const std::lock_guard lock(mutex_);
  const auto groups = shared_raft_groups(now);
  if (std::exchange(groups_, groups) != groups) {
    indispensable_ = find_indispensable_nodes(*groups);
    leaders_ = find_stream_leaders(*groups);
    for (auto& [key, flow] : flows_)
      flow.is_reported = false;
    for (const auto& [key, group] : *groups) {
      if (!is_watched(group)) continue;
      auto at = flows_.find(key);
      if (at == flows_.end()) at = flows_.emplace(key, Flow{.name = group.name()}).first;
      at->second.is_reported = true;
      auto& flow = at->second;
      update(flow, group);
      const auto leaderless = flow.seen - flow.first_leaderless.value_or(flow.seen);
      if (!group.consumer.empty() ||
          leaderless <= std::max<base::nanoseconds>(kMaxShortElection, outages_.longest_leaderless))
        continue;
      outages_.longest_leaderless = leaderless;
      outages_.leaderless_stream = group.path();
    }
  }

  // A group that no server reports is offline along with its only server, unmonitored, or deleted.
  for (auto at = flows_.begin(); at != flows_.end();) {
    const auto* server = at->second.is_reported ? nullptr : now.find(at->second.leader);
    if (server && server->is_port_closed()) {
      at->second.leaderless_since = at->second.leaderless_since.value_or(at->second.seen);
      note_silence(at->second, time);
    }
    const bool is_deleted = server && server->jetstream && server->healthz && server->healthz->ok();
    if (is_deleted) hosts_before_.erase(at->first);
    at = is_deleted ? flows_.erase(at) : std::next(at);
  }
  update_delays(now);
  update_unobserved(now, time);
  update_outages(now);

  std::set<std::string> known;
  for (const auto& stall : std::exchange(stalls_, {})) {
    if (stall.cause != Stall::Cause::no_messages) known.insert(stall.key);
  }

  std::vector<std::string> news;
  std::set<std::string> leaderless;  // a stream precedes its consumers
  for (const auto& [key, flow] : flows_) {
    if (flow.advances == 0 || leaderless.contains(key.substr(0, key.rfind('/')))) continue;
    if (auto stall = find_stall(key, *groups)) {
      // Do not blame a step if clients stop publishing or pulling, which is normal for cron jobs.
      if (!known.contains(key) && stall->cause != Stall::Cause::no_messages)
        news.push_back(stall->what + (stall->cause == Stall::Cause::no_requests
                                          ? ""
                                          : "; the stall began with step " + stall->step));
      if (stall->may_skip_messages) in_doubt_.insert(path_of(key));
      if (stall->cause == Stall::Cause::no_leader) leaderless.insert(key);
      stalls_.push_back(*std::move(stall));
    } else if (known.contains(key) && flow.seen - flow.last_advance < kMinStall) {
      news.push_back(flow.name + " is no longer stalled");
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
