// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

// Raft groups of streams and consumers, assembled from the reports of all servers in a snapshot.
// Pure. Results refer to the snapshot, which must outlive them.
namespace cluster {

// A group's replica, as reported by the server that holds it.
struct GroupReplica {
  std::string node;
  const JetStreamSample* sample = nullptr;
  const nats::StreamDetail* stream = nullptr;
  const nats::ConsumerDetail* consumer = nullptr;  // nullptr: the group of the stream itself

  // Returns the leader that this server reports: the server itself if there is one replica and no
  // cluster. Empty: no leader yet.
  const std::string& reported_leader() const;
  const std::vector<nats::RaftPeer>& replicas() const;
  int expected_replicas() const;
};

struct RaftGroupView {
  std::string domain;  // see domain_of; streams of different domains may have the same name
  std::string account;
  std::string stream;
  std::string consumer;                // empty: the group of the stream itself
  std::vector<GroupReplica> replicas;  // ordered by node name

  std::string name() const;        // "stream APP > ORDERS", "consumer APP > ORDERS > DUR"
  std::string path() const;        // as the subject of a finding: "APP/ORDERS", "APP/ORDERS/DUR"
  std::string key() const;         // in RaftGroups
  std::string stream_key() const;  // key in RaftGroups of the stream, also for a consumer
  // The account as requests name it. In operator mode, monitoring may show another name for this key.
  std::string account_id() const;
  const GroupReplica* replica_on(const std::string& node) const;
  // Returns the replica that reports itself as leader and is reported by the most servers; nullptr
  // if there is none or a tie. A server that has just started may report itself as leader with an
  // empty replica (observed on 2.10.27).
  const GroupReplica* leader() const;
  int expected_replicas() const;  // from the configuration of the stream or consumer
  bool is_in_memory() const;      // a consumer is, too, if its stream is
  Storage storage() const;
  // Returns the earliest creation time that a replica reports, or the epoch if none does. It may
  // change by a moment with a restart, so compare it only with a time at which the group existed.
  base::WallTime created() const;
  // Returns whether it is so new that its first election may not have ended.
  bool is_forming() const;

  // Returns whether this is a consumer without a durable name. Its server deletes it when it has no
  // client for a while.
  bool is_ephemeral() const;
  // Returns whether this is a consumer whose state may be lost, because its owner recreates it: an
  // ephemeral one without acknowledgments, such as an ordered consumer, or one of the server itself.
  bool may_be_recreated() const;
};

// Keyed by domain, account, stream and consumer. `which` selects the sample of each node.
using RaftGroups = std::map<std::string, RaftGroupView>;
enum class SampleSelection { latest, previous };
RaftGroups raft_groups(const Snapshot& snapshot, SampleSelection which = SampleSelection::latest);

// Returns the consumers of a stream. `stream` may be of another snapshot.
std::vector<const RaftGroupView*> consumers_of(const RaftGroups& groups,
                                               const RaftGroupView& stream);

// Assembles the groups again only if the JetStream data of a server has changed. Not thread-safe.
class RaftGroupCache {
 public:
  // Like raft_groups(). The result keeps the data alive to which it refers.
  std::shared_ptr<const RaftGroups> of(const Snapshot& snapshot, SampleSelection which);

 private:
  struct Entry {
    std::vector<std::shared_ptr<const JetStreamSample>> samples;
    RaftGroups groups;
  };

  std::map<SampleSelection, std::shared_ptr<const Entry>> entries_;
};

// Sorts the accounts, streams and consumers of a response, as replica_in() requires.
void sort_by_name(nats::Jsz& jsz);

// Returns RaftGroupView::path() of the group with this key, which need not exist anymore.
std::string path_of(const std::string& key);

// Returns the same group's replica from another sample of the server; nothing if it is not in
// there.
std::optional<GroupReplica> replica_in(const RaftGroupView& group,
                                       const std::string& node,
                                       const JetStreamSample& sample);

// Returns whether a replica contains everything that another one contained: the last message of a
// stream; the delivered and acknowledged sequences of a consumer.
bool has_reached(const GroupReplica& replica, const GroupReplica& other);

// Returns the number of sequences after the last one that any consumer has received.
std::uint64_t count_undelivered(const nats::StreamDetail& stream);

// Returns the most messages that one replica keeps although a consumer has received them.
std::uint64_t most_delivered_messages(const RaftGroupView& stream);

// Returns whether an application has created the group since one of the baselines, or has changed how it
// is stored. The operator cannot have been asked about its risks.
bool is_new_since(const Baseline& before, const std::string& key, const RaftGroupView& group);

// Parses the time of a message. Returns the epoch if there is none: a stream that has not stored a
// message since its server's start may report the year 1.
base::WallTime time_of_message(const std::string& text);

// Returns whether a mirror or source receives nothing from its origin stream. Heartbeats arrive
// every second; a leader that misses them reconnects about every ten seconds.
bool is_silent(const nats::SourceInfo& source);
std::string source_name(const std::string& key, const nats::SourceInfo& source);

// Returns the current JetStream contents, as reported by the leaders, and the peers of the meta
// group.
JetStreamBaseline make_jetstream_baseline(const Snapshot& snapshot);

}  // namespace cluster
