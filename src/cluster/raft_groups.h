// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

// Stream and consumer Raft groups, assembled from the monitoring data of all servers in a snapshot.
// The results hold pointers to the snapshot's data, so the snapshot must outlive them. No I/O.
namespace cluster {

// A group's replica, as reported by the server that holds it.
struct GroupReplica {
  std::string node;
  const JetStreamSample* sample = nullptr;
  const nats::StreamDetail* stream = nullptr;
  const nats::ConsumerDetail* consumer = nullptr;  // nullptr for a stream replica

  // Returns the leader according to this server, or an empty string if there is none yet. A
  // non-clustered R1 replica is its own leader.
  const std::string& reported_leader() const;
  const std::vector<nats::RaftPeer>& replicas() const;
  int expected_replicas() const;
  // Returns what an unfinished move or scaling is waiting for, or nullopt if there is none.
  std::optional<std::string> pending_change() const;
};

struct RaftGroupView {
  std::string domain;   // JetStream domain; stream names may repeat across domains
  std::string account;  // a unique name, see AccountNames
  std::string stream;
  std::string consumer;                // empty if the group is a stream
  std::vector<GroupReplica> replicas;  // ordered by node name

  std::string name() const;        // "stream APP/ORDERS", "consumer APP/ORDERS/DUR"
  std::string path() const;        // as the subject of a finding: "APP/ORDERS", "APP/ORDERS/DUR"
  std::string key() const;         // key in RaftGroups
  std::string stream_key() const;  // key of the stream, or of a consumer's parent stream
  // Returns the account identifier to use in requests. In operator mode this is a public key, and
  // monitoring may show a different name.
  std::string account_id() const;
  const GroupReplica* replica_on(const std::string& node) const;
  // Returns the leader: the replica that claims leadership and is recognized by the most servers.
  // Returns nullptr if no replica qualifies or if there is a tie. The claim alone is not enough,
  // because a server that has just started may claim leadership with an empty replica (observed on
  // 2.10.27).
  const GroupReplica* leader() const;
  int expected_replicas() const;  // from the configuration of the stream or consumer
  bool is_in_memory() const;      // also true for a consumer of a memory stream
  Storage storage() const;
  // Returns the earliest creation time reported by any replica, or the epoch if none is reported.
  // The value can shift slightly after a restart, so do not compare two creation times to detect a
  // recreated group. Instead, check whether this time is later than a moment when the group was
  // known to exist.
  base::WallTime created() const;
  // Returns whether the group is so new that its first election may still be in progress.
  bool is_forming() const;

  // Returns whether this is a consumer without a durable name, which the server deletes after a
  // period of inactivity.
  bool is_ephemeral() const;
  // Returns whether this consumer can safely lose its state because its owner recreates it. This
  // applies to ephemeral consumers without acks, such as ordered consumers, and to the server's
  // internal consumers.
  bool may_be_recreated() const;
};

// The Raft groups of all streams and consumers, keyed by domain, account, stream and consumer.
// raft_groups() builds them from each node's latest or previous sample, as selected by `which`.
using RaftGroups = std::map<std::string, RaftGroupView>;
enum class SampleSelection { latest, previous };
RaftGroups raft_groups(const Snapshot& snapshot, SampleSelection which = SampleSelection::latest);

// Returns a stream's consumers. `stream` may come from a different snapshot than `groups`.
std::vector<const RaftGroupView*> consumers_of(const RaftGroups& groups,
                                               const RaftGroupView& stream);

// Like raft_groups(), but uses the snapshot's cache, and so returns the same pointer until a server's
// JetStream data changes. The result keeps the samples alive and may outlive the snapshot.
std::shared_ptr<const RaftGroups> shared_raft_groups(
    const Snapshot& snapshot, SampleSelection which = SampleSelection::latest);

// Holds the most recently used results of shared_raft_groups(). Thread-safe.
class RaftGroupCache {
 public:
  std::shared_ptr<const RaftGroups> of(const Snapshot& snapshot, SampleSelection which);

 private:
  struct Entry {
    std::vector<std::shared_ptr<const JetStreamSample>> samples;
    RaftGroups groups;
  };

  std::mutex mutex_;
  std::vector<std::shared_ptr<const Entry>> entries_;  // least recently used first
};

// Sorts the accounts, streams and consumers in a /jsz response by name. replica_in() relies on this
// order.
void sort_by_name(nats::Jsz& jsz);

// Converts a group key to RaftGroupView::path(). Works even if the group no longer exists.
std::string path_of(const std::string& key);

// Looks up the group's replica on `node` in `sample`. The sample and the group may come from
// different polls. Returns nullopt if the sample does not contain the replica.
std::optional<GroupReplica> replica_in(const RaftGroupView& group,
                                       const std::string& node,
                                       const JetStreamSample& sample);

// Returns whether `replica` has caught up with `other`. Compares the last sequence for a stream,
// and the delivered and acked sequences for a consumer.
bool has_reached(const GroupReplica& replica, const GroupReplica& other);

// Returns how far the stream's last sequence is ahead of the highest sequence delivered to any
// consumer.
std::uint64_t count_undelivered(const nats::StreamDetail& stream);

// Counts the messages that each replica still stores even though they have already been delivered,
// and returns the highest count.
std::uint64_t most_delivered_messages(const RaftGroupView& stream);

// Returns whether an application has created this stream or consumer, or changed its storage, since
// any of the states in `before` was recorded. If so, the operator has not yet reviewed the risks of
// restarting its servers.
bool is_new_since(const Baseline& before, const std::string& key, const RaftGroupView& group);

// Parses a message timestamp. Returns the epoch if it is unset: a stream that has not stored a
// message since the server started may report the year 1.
base::WallTime time_of_message(const std::string& text);

// Returns whether a mirror or source has lost contact with its origin stream. Heartbeats arrive
// every second, and a leader that misses them reconnects about every ten seconds.
bool is_silent(const nats::SourceInfo& source);
std::string source_name(const std::string& key, const nats::SourceInfo& source);

// Returns the current JetStream contents, as reported by the leaders, and the peers of the meta
// group.
JetStreamBaseline make_jetstream_baseline(const Snapshot& snapshot);

}  // namespace cluster
