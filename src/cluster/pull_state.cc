// SPDX-License-Identifier: Apache-2.0
#include "cluster/pull_state.h"

#include "cluster/ordered_consumers.h"

#include <algorithm>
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

}  // namespace

bool has_request(const nats::ConsumerDetail& consumer) {
  return consumer.num_waiting > 0 || consumer.push_bound;
}

bool PullState::is_active(base::Time time) const {
  return deliveries_.in_window() > 0 && time - advanced_ < Deliveries::kWindow;
}

bool PullState::is_busy() const {
  const auto in_flight =
      changed_ && may_have_lost_acks_ ? deliveries_.per_second() * kTimeOfLostAcknowledgments : 0;
  return static_cast<double>(unacknowledged_) > in_flight;
}

bool PullState::is_lost() const {
  return pulls_ && changed_ && no_request_since_ &&
         seen_ - *no_request_since_ >= 2 * longest_own_pause_ && !is_busy();
}

// Tracks periods without a pull request. Unless such a period follows a leader change, it counts as
// the client's normal behavior.
void PullState::track_missing_request(bool is_missing) {
  if (!is_missing) return no_request_since_.reset();
  no_request_since_ = no_request_since_.value_or(seen_);
  if (changed_ || seen_ - *no_request_since_ < kRetryTime) return;
  has_long_jobs_ = has_long_jobs_ || unacknowledged_ > 0;
  if (unacknowledged_ == 0)
    longest_own_pause_ =
        std::max<base::nanoseconds>(longest_own_pause_, seen_ - *no_request_since_);
}

void PullState::note_change(const std::string& term, base::Time time) {
  if (std::exchange(term_, term) == term) return;
  if (!changed_) may_have_lost_acks_ = has_request_ && !has_long_jobs_;
  // A client that takes one message at a time may have been between two requests.
  const bool was_flowing = deliveries_.in_window() > 0 && advanced_ == seen_;
  if (has_request_ || was_flowing || changed_) changed_ = time;
  has_request_ = false;
  no_request_since_.reset();
}

// Pending messages are not visible without a leader, so a consumer that was just delivering stays
// tracked.
bool PullState::note_absence(base::Time time) {
  if (!term_.empty() && is_active(time) && time - advanced_ < kTimeToSettle)
    was_interrupted_ = true;
  note_change({}, time);
  return was_interrupted_ && time - seen_ <= kMaxAbsence;
}

// A replica that has just started may under-report. An in-memory consumer restarts from zero.
std::uint64_t PullState::count_deliveries(const RaftGroupView& group) {
  const auto& leader = *group.leader();
  const auto sequence = leader.consumer->delivered.consumer_seq;
  if (name_.empty()) sequence_ = sequence;
  const bool is_successor = !name_.empty() && name_ != group.consumer;
  if (is_successor || (sequence < sequence_ && group.storage() == Storage::one_memory)) {
    sequence_ = 0;
    deliveries_.note_restart();
  }
  name_ = group.consumer;
  const auto count = sequence - std::min(sequence, sequence_);
  sequence_ += count;
  deliveries_.add(count, *leader.sample);
  return count;
}

void PullState::update(const RaftGroupView& group) {
  const auto& leader = *group.leader();
  const auto time = leader.sample->requested;
  if (time <= seen_) return;
  const auto& consumer = *leader.consumer;
  const auto term = fmt::format(
      "{} {} {}", leader.sample->jsz.server_id, leader.expected_replicas(), consumer.name);
  // A new leader's first report may include deliveries made by the previous leader.
  const bool reports_own_work = term == term_ || consumer.name != name_;
  note_change(term, time);

  path_ = group.path();
  if (account_.empty()) account_ = group.account_id();
  pulls_ = consumer.config.deliver_subject.empty();
  has_request_ = has_request(consumer);
  const bool has_advanced = count_deliveries(group) > 0;
  if (has_advanced) advanced_ = time;
  unacknowledged_ = consumer.num_ack_pending;
  seen_ = time;

  // A delivery or a request shows that the client has found the new leader.
  const bool is_flowing = has_advanced && (reports_own_work || has_request_);
  if ((is_flowing || has_request_) && !may_stop_pulling(group)) changed_.reset();
  const bool has_backlog = !is_flowing && consumer.num_pending > 0 && !consumer.paused;
  track_missing_request(has_backlog && !has_request_);
  was_interrupted_ = has_backlog && consumer.num_ack_pending == 0;
}

bool PullState::is_unsettled(base::Time time) const {
  return changed_ && is_pulling(time) && time - *changed_ < kTimeToSettle;
}

std::optional<LostPull> PullState::lost_pull() const {
  if (!is_lost() || deliveries_.in_window() < kMinDeliveries) return std::nullopt;
  return LostPull{path_, account_, *no_request_since_, deliveries_};
}

bool PullState::has_stopped_with(const PullState& lost) const {
  return account_ == lost.account_ && !is_lost() && is_active(lost.seen_) &&
         advanced_ <= *lost.no_request_since_ + kRetryTime / 2;
}

bool PullState::is_stalled() const {
  return is_lost() && unacknowledged_ == 0 && seen_ - *no_request_since_ >= kRetryTime;
}

}  // namespace cluster
