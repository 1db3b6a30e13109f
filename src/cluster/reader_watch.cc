// SPDX-License-Identifier: Apache-2.0
#include "cluster/reader_watch.h"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include <fmt/core.h>

namespace cluster {

namespace {

// Enough to notice a lost request, and for a reconnect with the usual delay of two seconds.
constexpr auto kTimeToSettle = std::chrono::seconds(6);
constexpr auto kMaxAbsence = std::chrono::minutes(10);
// The acknowledgments of so many seconds may be in flight during an election, and get lost.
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

bool is_of_nats_js(const RaftGroupView& ordered) {
  return ordered.replicas.front().consumer->config.max_deliver == 1;
}

// When nats.js replaces an ordered consumer, it still counts the request to the old one. It asks only for the
// rest of its 100 messages, and never again unless that is a quarter of them. Seen with nats.js 3.4.
bool may_stop_asking(const RaftGroupView& group) {
  constexpr std::uint64_t kMessagesUntilNextRequest = 25;
  return is_ordered(group) && is_of_nats_js(group) && serial_of(group.consumer) > 1 &&
         group.replicas.front().consumer->delivered.consumer_seq < kMessagesUntilNextRequest;
}

bool has_request(const nats::ConsumerDetail& consumer) {
  return consumer.num_waiting > 0 || consumer.push_bound;
}

}  // namespace

bool is_recreated_at_once(const RaftGroupView& group) {
  return is_ordered(group) && !is_of_nats_js(group);
}

std::string reader_key(const RaftGroupView& group) {
  if (!is_ordered(group)) return group.key();
  return group.stream_key() + " > " + group.consumer.substr(0, find_serial(group.consumer) + 1);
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

bool ReaderWatch::Reader::is_active(base::Time time) const {
  return deliveries.in_window() > 0 && time - advanced < Deliveries::kWindow;
}

bool ReaderWatch::Reader::is_busy() const {
  const auto in_flight = changed && may_lack_acknowledgments
                             ? deliveries.per_second() * kTimeOfLostAcknowledgments
                             : 0;
  return static_cast<double>(unacknowledged) > in_flight;
}

bool ReaderWatch::Reader::has_lost_request() const {
  return pulls && changed && unasked_since && !is_busy() &&
         seen - *unasked_since >= 2 * longest_break;
}

// What a client does without a change is its habit.
void ReaderWatch::Reader::note_unasked(bool is_unasked) {
  if (!is_unasked) return unasked_since.reset();
  unasked_since = unasked_since.value_or(seen);
  if (changed || seen - *unasked_since < kTimeToAsk) return;
  has_long_jobs = has_long_jobs || unacknowledged > 0;
  if (unacknowledged == 0)
    longest_break = std::max<base::nanoseconds>(longest_break, seen - *unasked_since);
}

void ReaderWatch::note_change(Reader& reader, const std::string& term, base::Time time) {
  if (std::exchange(reader.term, term) == term) return;
  if (!reader.changed) reader.may_lack_acknowledgments = reader.is_asked && !reader.has_long_jobs;
  // A client that takes one message at a time may have been between two requests.
  const bool was_flowing = reader.deliveries.in_window() > 0 && reader.advanced == reader.seen;
  if (reader.is_asked || was_flowing || reader.changed) reader.changed = time;
  reader.is_asked = false;
  reader.unasked_since.reset();
  reader.is_pause_ours = reader.is_pause_ours || reader.changed;
}

// Whether messages wait cannot be seen then. They probably do if some were delivered a moment ago.
void ReaderWatch::note_absence(Reader& reader, base::Time time) {
  if (!reader.term.empty() && reader.is_active(time) && time - reader.advanced < kTimeToSettle)
    reader.waiting_since = reader.waiting_since.value_or(reader.seen);
  note_change(reader, {}, time);
}

// A replica that has just started may report less than there is. A consumer in memory begins anew.
std::uint64_t ReaderWatch::count_deliveries(Reader& reader,
                                            const RaftGroupView& group,
                                            const GroupReplica& leader) {
  const auto sequence = leader.consumer->delivered.consumer_seq;
  if (reader.name.empty()) reader.sequence = sequence;
  const bool is_successor = !reader.name.empty() && reader.name != group.consumer;
  if (is_successor || (sequence < reader.sequence && group.storage() == Storage::one_memory)) {
    reader.sequence = 0;
    reader.deliveries.note_restart();
  }
  reader.name = group.consumer;
  const auto count = sequence - std::min(sequence, reader.sequence);
  reader.sequence += count;
  reader.deliveries.add(count, *leader.sample);
  return count;
}

void ReaderWatch::note_pause(const Reader& reader) {
  if (reader.waiting_since && reader.is_pause_ours &&
      reader.seen - *reader.waiting_since > longest_.duration)
    longest_ = {reader.path, reader.seen - *reader.waiting_since};
}

void ReaderWatch::update(Reader& reader, const RaftGroupView& group, const GroupReplica& leader) {
  const auto time = leader.sample->requested;
  if (time <= reader.seen) return;
  const auto& consumer = *leader.consumer;
  const auto term = fmt::format(
      "{} {} {}", leader.sample->jsz.server_id, leader.expected_replicas(), consumer.name);
  // What a new leader of the same consumer reports at first may be the work of the previous one.
  const bool reports_own_work = term == reader.term || consumer.name != reader.name;
  const bool was_absent = reader.term.empty();
  note_change(reader, term, time);
  reader.path = group.path();
  reader.pulls = consumer.config.deliver_subject.empty();
  reader.is_asked = has_request(consumer);
  const bool has_advanced = count_deliveries(reader, group, leader) > 0;
  if (has_advanced) reader.advanced = time;
  const bool flows = has_advanced && (reports_own_work || reader.is_asked);
  if ((flows || reader.is_asked) && !may_stop_asking(group)) reader.changed.reset();
  reader.unacknowledged = consumer.num_ack_pending;
  const bool has_backlog = !flows && consumer.num_pending > 0 && !consumer.paused;
  const bool is_starved = has_backlog && consumer.num_ack_pending == 0;
  const auto previous = std::exchange(reader.seen, time);
  if (is_starved) reader.waiting_since = reader.waiting_since.value_or(previous);
  reader.note_unasked(has_backlog && !reader.is_asked);
  if (reader.is_asked ? is_starved : is_starved && reader.has_lost_request()) note_pause(reader);
  if (was_absent && flows) note_pause(reader);
  if (is_starved) return;
  reader.waiting_since.reset();
  reader.is_pause_ours = reader.changed.has_value();
}

void ReaderWatch::observe(const Snapshot& now, base::Time time) {
  const std::lock_guard lock(mutex_);
  const auto groups = cache_.of(now, SampleSelection::latest);
  if (std::exchange(groups_, groups) == groups) return;
  std::set<std::string> present;
  for (const auto& [group_key, group] : *groups) {
    const auto* leader = group.consumer.empty() ? nullptr : group.leader();
    if (!leader || nats::is_internal(*leader->stream)) continue;
    auto key = reader_key(group);
    if (!has_request(*leader->consumer) && !readers_.contains(key)) continue;
    // A client may have left the predecessor of its ordered consumer behind.
    if (is_ordered(group) && readers_.contains(key) &&
        serial_of(group.consumer) < serial_of(readers_.at(key).name))
      continue;
    auto& reader = readers_[key];
    if (reader.account.empty()) reader.account = group.account_id();
    update(reader, group, *leader);
    present.insert(std::move(key));
  }
  for (auto& [key, reader] : readers_) {
    if (!present.contains(key)) note_absence(reader, time);
  }
  std::erase_if(readers_, [&](const auto& one) {
    return one.second.term.empty() &&
           (!one.second.waiting_since || time - one.second.seen > kMaxAbsence);
  });
}

bool ReaderWatch::has_active_pulls(base::Time time) const {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(
      readers_, [&](const auto& one) { return one.second.pulls && one.second.is_active(time); });
}

bool ReaderWatch::is_unsettled(base::Time time) const {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(readers_, [&](const auto& one) {
    const auto& reader = one.second;
    return reader.pulls && reader.is_active(time) && reader.changed &&
           time - *reader.changed < kTimeToSettle;
  });
}

std::vector<LostPull> ReaderWatch::lost_pulls() const {
  const std::lock_guard lock(mutex_);
  std::vector<LostPull> lost;
  for (const auto& [key, reader] : readers_) {
    if (!reader.has_lost_request() || reader.deliveries.in_window() < kMinDeliveries) continue;
    lost.push_back({reader.path, reader.account, *reader.unasked_since, reader.deliveries});
    for (const auto& [other_key, other] : readers_) {
      if (other.account == reader.account && !other.has_lost_request() &&
          other.is_active(reader.seen) && other.advanced <= *reader.unasked_since + kTimeToAsk / 2)
        lost.back().bystanders.push_back(other.deliveries);
    }
  }
  return lost;
}

std::vector<std::string> ReaderWatch::stalled_consumers() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> stalled;
  for (const auto& [key, reader] : readers_) {
    if (reader.has_lost_request() && reader.unacknowledged == 0 &&
        reader.seen - *reader.unasked_since >= kTimeToAsk)
      stalled.push_back(reader.path);
  }
  return stalled;
}

ReaderPause ReaderWatch::longest_pause() const {
  const std::lock_guard lock(mutex_);
  return longest_;
}

}  // namespace cluster
