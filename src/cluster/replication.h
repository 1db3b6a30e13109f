// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/placement.h"
#include "cluster/raft_groups.h"
#include "findings/finding.h"
#include "plan/cluster_view.h"
#include "plan/plan.h"

#include <string>
#include <vector>

// Decides which streams and consumers get extra replicas during a run, so that they stay online
// while their server restarts (policy.jetstream.keep_online). Key-value and object stores count as
// streams. No I/O.
// Source: observed on 2.9.10, 2.10.27 and 2.15.1; see "Streams stay online" in playbooks/README.md.
namespace cluster {

extern const findings::Kind kStaleReads;

// The reason given for not scaling up a stream when the operator must choose between stale reads
// and an outage (I29).
inline constexpr const char* kStaleReadsObstacle = "direct gets could then return stale values";

// Returns whether adding replicas would break the read-after-write consistency that the stream's
// clients currently have.
bool may_get_stale_reads(const RaftGroupView& group);

// The smallest replica count that keeps quorum while one server is down.
inline constexpr int kOnlineReplicas = 3;

// A stream with too few replicas to stay online, or such a durable consumer with an explicit
// replica count.
struct ReplicationCandidate {
  std::string key;            // key in RaftGroups
  RaftGroupView group;        // points into the snapshot
  std::string obstacle = {};  // why the group cannot be kept online; empty if it can

  std::uint64_t bytes_to_copy() const;
};

// Returns the candidates selected by the plan, with each stream before its consumers. `before`
// supplies the versions that a rollback would restore.
std::vector<ReplicationCandidate> replication_candidates(const plan::Plan& plan,
                                                         const Snapshot& now,
                                                         const Baseline& before = {});

// Returns the totals for the candidates that can be kept online.
plan::Replication total_of(const std::vector<ReplicationCandidate>& candidates);

}  // namespace cluster
