// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/placement.h"
#include "cluster/raft_groups.h"
#include "findings/finding.h"
#include "plan/cluster_view.h"
#include "plan/plan.h"

#include <string>
#include <vector>

// Decides which streams and consumers get additional replicas during a run, so that they stay
// online while their server restarts (policy.jetstream.keep_online). Key-value and object stores
// are streams. Pure.
// Source: observed on 2.9.10, 2.10.27 and 2.15.1; see "Streams stay online" in playbooks/README.md.
namespace cluster {

extern const findings::Kind kStaleReads;

// The obstacle of a stream for which the operator has to choose between stale reads and an outage (I29).
inline constexpr const char* kStaleReadsObstacle = "its direct gets could then return stale values";

// Returns whether more replicas would end the read-after-write consistency that the readers of this stream have now.
bool may_get_stale_reads(const RaftGroupView& group);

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

}  // namespace cluster
