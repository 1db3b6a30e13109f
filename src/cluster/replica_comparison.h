// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "findings/acceptances.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Determines whether a stream's replicas are equal, using the last two samples from each server. It
// is used by preflight checks, `status`, health gates, and every step that copies or drops a
// replica. Raft cannot detect this damage: a replica that has lost a storage block still counts as
// current and can be elected. No I/O.
//
// Servers are polled at different times and remove messages independently, so replicas with
// different counters may still be equal. The comparison therefore looks for evidence both ways.
//
// A replica is missing messages that another replica has if:
// - it has removed more sequences than a replica that is at least as far along in the log, and
//   neither expiry nor acks explain the difference. Removal counts only grow, so this works under
//   load.
// - both are idle at the same last sequence, but their counters differ.
// - it has stopped short of the other's last sequence, although the leader reports it as current.
// - the same message has a different sequence on each.
//
// A replica has all of another's messages if its range has no gaps and covers the other's range, or
// if their counters agree in both samples. Any other case is unknown.
// tests/unit/cluster/replica_comparison_accuracy_test.cc validates the verdicts against real
// servers, and tests/unit/cluster/README.md lists the inconclusive cases.
//
// Equal counters do not prove equal content. actions/jetstream/replica_readings.h reads the sequences.
// Source: nats-server issue 7549; observed on 2.10.27, 2.12.15 and 2.15.1.
namespace cluster {

// The outcome of comparing replicas. The values are ordered from best to worst.
enum class Verdict { equal, unknown, different };

struct Damage {
  // The number of messages missing from each node's replica. Under load, this is a lower bound.
  std::map<std::string, std::uint64_t> lacking;
  // Nodes whose replica is not missing any messages. If these nodes are a minority, their replicas
  // may be the faulty ones, holding messages that should have been removed.
  std::vector<std::string> complete_nodes;
  // Nodes whose replica is truncated. If elected leader, such a replica would reuse sequence
  // numbers.
  std::set<std::string> truncated = {};
  // True if replicas store the same message at different sequences, which never resolves on its
  // own.
  bool is_shifted = false;

  bool is_majority_full() const { return complete_nodes.size() > lacking.size(); }

  std::string describe() const;  // "The replica on n3 is missing 130 messages."
};

struct ReplicaComparison {
  std::map<std::string, Verdict> replicas = {};  // by node: whether its replica has every message
  std::optional<Damage> damage = {};             // set if any replica differs
  // Replica differences that may be transient, keyed by node, e.g. "still holds messages that n2
  // has removed". Either the server may still resolve them, or they were seen in only one poll.
  // Until they clear, the comparison is inconclusive and health checks keep waiting.
  std::map<std::string, std::string> unsettled = {};

  Verdict verdict() const;  // worst verdict of any replica; `equal` for an R1 stream
};

// The risks that the operator has accepted for this run, and the cluster state recorded before
// servers were changed. Used to recognize expected differences between the replicas of work queues
// and interest streams.
struct ComparisonContext {
  const findings::Acceptances* accepted = nullptr;
  const Baseline* before = nullptr;
};

// Compares the replicas of `stream`. The stream must be an element of `groups`, which must come
// from the snapshot `now`. A difference may be transient, for example when a purge has reached only
// one replica. io/compare_streams.h waits for such differences to clear.
ReplicaComparison compare_replicas(const Snapshot& now,
                                   const RaftGroups& groups,
                                   const RaftGroupView& stream,
                                   const ComparisonContext& run = {});

// Returns whether messages removed from one replica may remain on another permanently, or reappear
// when that replica rejoins.
bool may_keep_removed_messages(const RaftGroups& groups,
                               const RaftGroupView& stream,
                               const ComparisonContext& run);

// Returns whether a message with this timestamp may have expired under max_age. `clock` is the
// server's own time, which determines expiry.
bool may_have_expired(const nats::StreamSettings& stream,
                      base::WallTime message,
                      base::WallTime clock);

// Returns whether max_age can explain all the messages missing from the start of a replica.
// `oldest` is the timestamp of the oldest missing message, and `own_first` is that of the first
// message the replica still has. Checking `oldest` alone is not enough: once a stream reaches
// max_age, its oldest message is always about to expire.
bool may_have_expired_all(const nats::StreamSettings& stream,
                          base::WallTime oldest,
                          base::WallTime own_first,
                          base::WallTime clock);

// Each replica removes expired messages by itself, at most this late on its own clock.
inline constexpr auto kMaxExpiryDelay = std::chrono::seconds(5);

// Returns how many more messages `one` has removed than `other`, in a stream with max_age or TTLs.
// If `other` was sampled kMaxExpiryDelay later, then `one` has lost them. Returns 0 for other
// streams, and if `other` has not received all messages of `one` yet.
std::uint64_t count_removed_ahead(const GroupReplica& one, const GroupReplica& other);

}  // namespace cluster
