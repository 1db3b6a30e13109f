// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/deliveries.h"
#include "cluster/raft_groups.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

// Shows within a second that a consumer has lost its client's pull request.
//
// Only the consumer leader holds pull requests. A new leader notifies the clients, but only if it
// knows about their requests, which a new replica or restarted server does not. nats.js ignores the
// notification. The client then waits until it has missed two heartbeats, which takes 30 s by
// default. Seen with 2.10.29 to 2.15.1.
//
// A pull request counts as lost if all of the following hold:
// - The client was pulling when the leader moved or restarted, or the replica count changed.
// - No request has arrived since then, although messages are pending.
// - The client is not busy, meaning that it has acked its messages. A few acks may be missing if
//   they were in flight during the change, unless the client is known to run long jobs.
// - The gap is twice as long as any pause that the client has taken on its own, e.g. between polls.
namespace cluster {

struct LostPull {
  std::string consumer;  // RaftGroupView::path()
  std::string account;   // RaftGroupView::account_id()
  base::Time since;      // time of the first sample that showed the loss
  Deliveries deliveries;
  // Delivery counts of other consumers in the account that have also been idle since the pull
  // request was lost, e.g. because the stalled client publishes to their stream.
  std::vector<Deliveries> idle_consumers = {};
};

// Returns whether a client is waiting for the consumer's messages.
bool has_request(const nats::ConsumerDetail& consumer);

// The part of FlowTracker that follows the requests of one consumer's clients. No I/O. Not thread-safe.
class PullState {
 public:
  // Time within which a client resends its pull request after being notified of a leader change.
  static constexpr base::nanoseconds kRetryTime = std::chrono::seconds(1);
  static constexpr std::uint64_t kMinDeliveries = 4;  // deliveries needed to count as active

  // `group` is a consumer with a leader.
  void update(const RaftGroupView& group);

  // Notes that no leader reports the consumer. Returns whether it is still worth following.
  bool note_absence(base::Time time);

  // Returns whether this is a pull consumer that has recently been delivering messages.
  bool is_pulling(base::Time time) const { return pulls_ && is_active(time); }

  // Returns whether it changed leaders in the last few seconds, and has not had a request since.
  bool is_unsettled(base::Time time) const;

  // Leaves LostPull::idle_consumers empty.
  std::optional<LostPull> lost_pull() const;

  // Returns whether this consumer is one of the LostPull::idle_consumers of `lost`.
  bool has_stopped_with(const PullState& lost) const;

  // Returns whether the request is lost, and the client has no unacked messages to be busy with.
  bool is_stalled() const;

  const std::string& path() const { return path_; }

  const std::string& name() const { return name_; }

  const Deliveries& deliveries() const { return deliveries_; }

 private:
  bool is_active(base::Time time) const;
  bool is_busy() const;
  bool is_lost() const;
  void track_missing_request(bool is_missing);
  void note_change(const std::string& term, base::Time time);
  std::uint64_t count_deliveries(const RaftGroupView& group);

  std::string path_;
  std::string account_;
  std::string name_;  // consumer name
  std::string term_;  // changes with the leader or replica count; empty without a leader
  std::uint64_t sequence_ = 0;
  Deliveries deliveries_;
  base::Time seen_{};
  base::Time advanced_{};
  bool pulls_ = false;
  bool has_request_ = false;
  bool has_long_jobs_ = false;
  bool may_have_lost_acks_ = false;  // acks were in flight during the change
  std::uint64_t unacknowledged_ = 0;
  base::nanoseconds longest_own_pause_{};
  std::optional<base::Time> changed_;           // last change with no pull request since
  std::optional<base::Time> no_request_since_;  // since when messages are pending but not pulled
  bool was_interrupted_ = false;  // it has a backlog, or lost its leader while delivering
};

}  // namespace cluster
