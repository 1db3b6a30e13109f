// SPDX-License-Identifier: Apache-2.0
#include "cluster/consumer_watch.h"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include <fmt/core.h>

namespace cluster {

namespace {

// Long enough for a client to notice a lost pull request, and to reconnect after the usual
// two-second delay.
constexpr auto kTimeToSettle = std::chrono::seconds(6);
constexpr auto kMaxAbsence = std::chrono::minutes(10);
// Acks sent within this many seconds may be in flight during an election, and can be lost.
constexpr double kTimeOfLostAcknowledgments = 0.25;

// Returns the position of the "_" in "PREFIX_3"; npos if the name has another form.
std::size_t find_serial(const std::string& name) {
  const auto at = name.find_last_not_of("0123456789");
  return at != std::string::npos && at > 0 && at + 1 < name.size() && name[at] == '_'
             ? at
             : std::string::npos;
}

std::uint64_t serial_of(const std::string& name) {
  return std::strtoull(name.c_str() + find_serial(name) + 1, nullptr, 10);
}

// Source: ADR-17.
bool is_ordered(const RaftGroupView& group) {
  if (!group.is_ephemeral()) return false;
  const auto& config = group.replicas.front().consumer->config;
  return config.ack_policy == "none" && config.num_replicas == 1 && config.mem_storage &&
         config.deliver_subject.empty() && find_serial(group.consumer) != std::string::npos;
}

bool is_created_by_nats_js(const RaftGroupView& ordered) {
  return ordered.replicas.front().consumer->config.max_deliver == 1;
}

// Returns whether the client may stop pulling. When nats.js replaces an ordered consumer, it still
// counts the pull request to the old one as pending. It requests only the rest of its 100 messages,
// and never pulls again if that is less than a quarter of them. Seen with nats.js 3.4.
bool may_stop_pulling(const RaftGroupView& group) {
  constexpr std::uint64_t kMessagesUntilNextRequest = 25;
  return is_ordered(group) && is_created_by_nats_js(group) && serial_of(group.consumer) > 1 &&
         group.replicas.front().consumer->delivered.consumer_seq < kMessagesUntilNextRequest;
}

bool has_request(const nats::ConsumerDetail& consumer) {
  return consumer.num_waiting > 0 || consumer.push_bound;
}

}  // namespace

bool is_recreated_at_once(const RaftGroupView& group) {
  return is_ordered(group) && !is_created_by_nats_js(group);
}

std::string stable_consumer_key(const RaftGroupView& group) {
  if (!is_ordered(group)) return group.key();
  return group.stream_key() + "/" + group.consumer.substr(0, find_serial(group.consumer) + 1);
}

void Deliveries::add(std::uint64_t count, const JetStreamSample& sample) {
  if (count == 0 && !levels_.empty()) {
    levels_.back().kept_until = sample.requested;
    return;
  }
  levels_.push_back(
      {(levels_.empty() ? 0 : levels_.back().total) + count, sample.taken, sample.requested});
  while (levels_.size() > 2 && sample.taken - levels_.front().kept_until > kWindow)
    levels_.pop_front();
}

std::optional<std::uint64_t> Deliveries::at_least(base::Time time) const {
  const auto later = std::ranges::upper_bound(levels_, time, {}, &Level::reached_by);
  return later == levels_.begin() ? std::nullopt : std::optional(std::prev(later)->total);
}

std::optional<std::uint64_t> Deliveries::at_most(base::Time time) const {
  const auto at = std::ranges::lower_bound(levels_, time, {}, &Level::kept_until);
  return at == levels_.end() ? std::nullopt : std::optional(at->total);
}

void Deliveries::note_restart() {
  constexpr double kSecondsBetweenSamples = 2;  // with a margin
  if (!levels_.empty())
    levels_.back().unobserved = static_cast<std::uint64_t>(per_second() * kSecondsBetweenSamples);
}

std::uint64_t Deliveries::unobserved_since(base::Time time) const {
  std::uint64_t count = 0;
  for (const auto& level : levels_)
    count += level.kept_until >= time ? level.unobserved : 0;
  return count;
}

std::uint64_t Deliveries::in_window() const {
  return levels_.empty() ? 0 : levels_.back().total - levels_.front().total;
}

double Deliveries::per_second() const {
  if (levels_.size() < 2) return 0;
  const std::chrono::duration<double> time = levels_.back().reached_by - levels_.front().reached_by;
  return static_cast<double>(in_window()) / std::max(time.count(), 1.0);
}

bool ConsumerWatch::TrackedConsumer::is_active(base::Time time) const {
  return deliveries.in_window() > 0 && time - advanced < Deliveries::kWindow;
}

bool ConsumerWatch::TrackedConsumer::is_busy() const {
  const auto in_flight =
      changed && may_have_lost_acks ? deliveries.per_second() * kTimeOfLostAcknowledgments : 0;
  return static_cast<double>(unacknowledged) > in_flight;
}

ConsumerWatch::PullState ConsumerWatch::TrackedConsumer::pull_state() const {
  if (!pulls || !changed) return PullState::settled;
  const bool is_overdue = no_request_since && seen - *no_request_since >= 2 * longest_own_pause;
  return is_overdue && !is_busy() ? PullState::lost : PullState::unconfirmed;
}

// Tracks periods without a pull request. Unless such a period follows a leader change, it counts as
// the client's normal behavior.
void ConsumerWatch::TrackedConsumer::track_missing_request(bool is_missing) {
  if (!is_missing) return no_request_since.reset();
  no_request_since = no_request_since.value_or(seen);
  if (changed || seen - *no_request_since < kPullRetryTime) return;
  has_long_jobs = has_long_jobs || unacknowledged > 0;
  if (unacknowledged == 0)
    longest_own_pause = std::max<base::nanoseconds>(longest_own_pause, seen - *no_request_since);
}

void ConsumerWatch::note_change(TrackedConsumer& tracked,
                                const std::string& term,
                                base::Time time) {
  if (std::exchange(tracked.term, term) == term) return;
  if (!tracked.changed) tracked.may_have_lost_acks = tracked.has_request && !tracked.has_long_jobs;
  // A client that takes one message at a time may have been between two requests.
  const bool was_flowing = tracked.deliveries.in_window() > 0 && tracked.advanced == tracked.seen;
  if (tracked.has_request || was_flowing || tracked.changed) tracked.changed = time;
  tracked.has_request = false;
  tracked.no_request_since.reset();
}

// Pending messages are not visible without a leader, so a consumer that was just delivering stays
// tracked.
void ConsumerWatch::note_absence(TrackedConsumer& tracked, base::Time time) {
  if (!tracked.term.empty() && tracked.is_active(time) && time - tracked.advanced < kTimeToSettle)
    tracked.was_interrupted = true;
  note_change(tracked, {}, time);
}

// A replica that has just started may under-report. An in-memory consumer restarts from zero.
std::uint64_t ConsumerWatch::count_deliveries(TrackedConsumer& tracked,
                                              const RaftGroupView& group,
                                              const GroupReplica& leader) {
  const auto sequence = leader.consumer->delivered.consumer_seq;
  if (tracked.name.empty()) tracked.sequence = sequence;
  const bool is_successor = !tracked.name.empty() && tracked.name != group.consumer;
  if (is_successor || (sequence < tracked.sequence && group.storage() == Storage::one_memory)) {
    tracked.sequence = 0;
    tracked.deliveries.note_restart();
  }
  tracked.name = group.consumer;
  const auto count = sequence - std::min(sequence, tracked.sequence);
  tracked.sequence += count;
  tracked.deliveries.add(count, *leader.sample);
  return count;
}

void ConsumerWatch::update(TrackedConsumer& tracked,
                           const RaftGroupView& group,
                           const GroupReplica& leader) {
  const auto time = leader.sample->requested;
  if (time <= tracked.seen) return;
  const auto& consumer = *leader.consumer;
  const auto term = fmt::format(
      "{} {} {}", leader.sample->jsz.server_id, leader.expected_replicas(), consumer.name);
  // A new leader's first report may include deliveries made by the previous leader.
  const bool reports_own_work = term == tracked.term || consumer.name != tracked.name;
  note_change(tracked, term, time);

  tracked.path = group.path();
  tracked.pulls = consumer.config.deliver_subject.empty();
  tracked.has_request = has_request(consumer);
  const bool has_advanced = count_deliveries(tracked, group, leader) > 0;
  if (has_advanced) tracked.advanced = time;
  tracked.unacknowledged = consumer.num_ack_pending;
  tracked.seen = time;

  // A delivery or a request shows that the client has found the new leader.
  const bool is_flowing = has_advanced && (reports_own_work || tracked.has_request);
  if ((is_flowing || tracked.has_request) && !may_stop_pulling(group)) tracked.changed.reset();
  const bool has_backlog = !is_flowing && consumer.num_pending > 0 && !consumer.paused;
  tracked.track_missing_request(has_backlog && !tracked.has_request);
  tracked.was_interrupted = has_backlog && consumer.num_ack_pending == 0;
}

void ConsumerWatch::observe(const Snapshot& now, base::Time time) {
  const std::lock_guard lock(mutex_);
  const auto groups = shared_raft_groups(now);
  if (std::exchange(groups_, groups) == groups) return;

  std::set<std::string> present;
  for (const auto& [group_key, group] : *groups) {
    const auto* leader = group.consumer.empty() ? nullptr : group.leader();
    if (!leader || nats::is_internal(*leader->stream)) continue;
    auto key = stable_consumer_key(group);
    if (!has_request(*leader->consumer) && !consumers_.contains(key)) continue;
    // Ignore an old ordered consumer that the client has replaced but not deleted.
    if (is_ordered(group) && consumers_.contains(key) &&
        serial_of(group.consumer) < serial_of(consumers_.at(key).name))
      continue;
    auto& tracked = consumers_[key];
    if (tracked.account.empty()) tracked.account = group.account_id();
    update(tracked, group, *leader);
    present.insert(std::move(key));
  }

  for (auto& [key, tracked] : consumers_) {
    if (!present.contains(key)) note_absence(tracked, time);
  }
  std::erase_if(consumers_, [&](const auto& one) {
    return one.second.term.empty() &&
           (!one.second.was_interrupted || time - one.second.seen > kMaxAbsence);
  });
}

bool ConsumerWatch::has_active_pulls(base::Time time) const {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(
      consumers_, [&](const auto& one) { return one.second.pulls && one.second.is_active(time); });
}

bool ConsumerWatch::is_unsettled(base::Time time) const {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(consumers_, [&](const auto& one) {
    const auto& tracked = one.second;
    return tracked.pull_state() != PullState::settled && tracked.is_active(time) &&
           time - *tracked.changed < kTimeToSettle;
  });
}

std::vector<LostPull> ConsumerWatch::lost_pulls() const {
  const std::lock_guard lock(mutex_);
  std::vector<LostPull> lost;
  for (const auto& [key, tracked] : consumers_) {
    if (tracked.pull_state() != PullState::lost || tracked.deliveries.in_window() < kMinDeliveries)
      continue;
    lost.push_back({tracked.path, tracked.account, *tracked.no_request_since, tracked.deliveries});
    for (const auto& [other_key, other] : consumers_) {
      if (other.account == tracked.account && other.pull_state() != PullState::lost &&
          other.is_active(tracked.seen) &&
          other.advanced <= *tracked.no_request_since + kPullRetryTime / 2)
        lost.back().idle_consumers.push_back(other.deliveries);
    }
  }
  return lost;
}

std::vector<std::string> ConsumerWatch::stalled_consumers() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> stalled;
  for (const auto& [key, tracked] : consumers_) {
    if (tracked.pull_state() == PullState::lost && tracked.unacknowledged == 0 &&
        tracked.seen - *tracked.no_request_since >= kPullRetryTime)
      stalled.push_back(tracked.path);
  }
  return stalled;
}

}  // namespace cluster
