// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "plan/cluster_view.h"
#include "plan/plan.h"

#include <string>
#include <vector>

// Decides which streams and consumers get additional replicas during a run, so that they stay
// online while their server restarts (policy.jetstream.keep_online). Key-value and object stores
// are streams. Pure.
// Source: observed on 2.9.10, 2.10.27 and 2.15.1; see "Streams stay online" in playbooks/README.md.
namespace cluster {

// The smallest group that keeps its quorum without one server.
inline constexpr int kOnlineReplicas = 3;

// A stream, or a durable consumer with a replica count of its own, that has too few replicas.
struct ReplicationCandidate {
  std::string key;            // of RaftGroups
  RaftGroupView group;        // refers to the snapshot
  std::string obstacle = {};  // why it cannot be kept online; empty: it can

  std::uint64_t bytes_to_copy() const;
};

// Returns the candidates that the plan selects, each stream before its consumers. `before`: has the
// releases to which a rollback returns.
std::vector<ReplicationCandidate> replication_candidates(const plan::Plan& plan,
                                                         const Snapshot& now,
                                                         const Baseline& before = {});

// Returns the total of the candidates without an obstacle.
plan::Replication total_of(const std::vector<ReplicationCandidate>& candidates);

// Returns whether the tags of a responding server let it take a replica of the stream.
bool has_placement_tags(const Sample& sample, const nats::StreamSettings& stream);

// Returns why no replica count may be changed with the releases that run now; empty if it may.
std::string scaling_obstacle(const Snapshot& now);

// Returns whether that many bytes leave enough of a storage limit for the messages that arrive
// during the run.
bool fits_limit(std::uint64_t bytes, std::uint64_t limit);

}  // namespace cluster
