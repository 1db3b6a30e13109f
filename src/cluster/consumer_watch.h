// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"

#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

// Detects within a second that a consumer has lost its client's pull request. FlowWatch measures delays
// and reports other stalls, which take longer to distinguish from a normal pause.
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

// Tracks a consumer's delivery count over time, based on samples from its leaders.
class Deliveries {
 public:
  static constexpr base::nanoseconds kWindow = std::chrono::seconds(30);  // history retained

  void add(std::uint64_t count, const JetStreamSample& sample);

  // These functions return a lower and an upper bound on the delivery count at `time`, or nullopt
  // if the retained samples do not cover that time.
  std::optional<std::uint64_t> at_least(base::Time time) const;
  std::optional<std::uint64_t> at_most(base::Time time) const;

  // An in-memory consumer's delivery count resets when its server restarts. note_restart() records
  // such a restart, and unobserved_since() returns how many deliveries after `time` may be missing
  // from the count.
  void note_restart();
  std::uint64_t unobserved_since(base::Time time) const;

  std::uint64_t in_window() const;
  double per_second() const;

 private:
  struct Level {
    std::uint64_t total = 0;
    base::Time reached_by;
    base::Time kept_until;
    std::uint64_t unobserved = 0;  // possibly uncounted deliveries after this level
  };

  std::deque<Level> levels_;
};

struct LostPull {
  std::string consumer;  // RaftGroupView::path()
  std::string account;   // RaftGroupView::account_id()
  base::Time since;      // time of the first sample that showed the loss
  Deliveries deliveries;
  // Delivery counts of other consumers in the account that have also been idle since the pull
  // request was lost, e.g. because the stalled client publishes to their stream.
  std::vector<Deliveries> idle_consumers = {};
};

// Returns whether this is a nats.go ordered consumer, which the client recreates as soon as it is
// deleted. nats.js waits for missed heartbeats instead. Source: nats.go 1.54, jetstream/ordered.go.
bool is_recreated_at_once(const RaftGroupView& group);

// Returns the consumer's key in RaftGroups, without the serial number at the end of an ordered
// consumer's name. The key therefore stays the same when the client recreates the consumer.
std::string stable_consumer_key(const RaftGroupView& group);

// Tracks consumers across snapshots to detect lost pull requests. Thread-safe.
class ConsumerWatch {
 public:
  // Time within which a client resends its pull request after being notified of a leader change.
  static constexpr base::nanoseconds kPullRetryTime = std::chrono::seconds(1);
  static constexpr std::uint64_t kMinDeliveries = 4;  // deliveries needed to count as active

  void observe(const Snapshot& now, base::Time time);

  // Returns whether any pull consumer has recently been delivering messages.
  bool has_active_pulls(base::Time time) const;

  // Returns whether an active pull consumer changed leaders in the last few seconds and has not
  // received a pull request since.
  bool is_unsettled(base::Time time) const;

  std::vector<LostPull> lost_pulls() const;

  // Returns the consumers that have lost a pull request and are definitely stalled: they have no
  // unacked messages, so their clients cannot simply be busy.
  std::vector<std::string> stalled_consumers() const;

 private:
  // Whether the client's pull request has survived the last change of leader or replica count.
  enum class PullState {
    settled,      // there was no change, or a request or a delivery has followed it
    unconfirmed,  // none has followed yet, but the client may be busy or have nothing to fetch
    lost,         // messages have been waiting for longer than the client's own pauses explain
  };

  struct TrackedConsumer {
    std::string path;
    std::string account;
    std::string name;  // consumer name
    std::string term;  // changes with the leader or replica count; empty without a leader
    std::uint64_t sequence = 0;
    Deliveries deliveries;
    base::Time seen{};
    base::Time advanced{};
    bool pulls = false;
    bool has_request = false;
    bool has_long_jobs = false;
    bool may_have_lost_acks = false;  // acks were in flight during the change
    std::uint64_t unacknowledged = 0;
    base::nanoseconds longest_own_pause{};
    std::optional<base::Time> changed;           // last change with no pull request since
    std::optional<base::Time> no_request_since;  // since when messages are pending but not pulled
    bool was_interrupted = false;  // it has a backlog, or lost its leader while delivering

    bool is_active(base::Time time) const;
    bool is_busy() const;
    PullState pull_state() const;
    void track_missing_request(bool is_missing);
  };

  void update(TrackedConsumer& tracked, const RaftGroupView& group, const GroupReplica& leader);
  static void note_change(TrackedConsumer& tracked, const std::string& term, base::Time time);
  static void note_absence(TrackedConsumer& tracked, base::Time time);
  static std::uint64_t count_deliveries(TrackedConsumer& tracked,
                                        const RaftGroupView& group,
                                        const GroupReplica& leader);

  mutable std::mutex mutex_;
  std::shared_ptr<const RaftGroups> groups_;
  std::map<std::string, TrackedConsumer> consumers_;  // by stable_consumer_key()
};

}  // namespace cluster
