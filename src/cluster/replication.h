// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/placement.h"
#include "cluster/raft_groups.h"
#include "findings/finding.h"
#include "plan/cluster_view.h"
#include "plan/plan.h"

#include <functional>
#include <set>
#include <string>
#include <vector>

// Decides which streams and consumers get extra replicas during a run, so that they stay online
// while their server restarts (policy.jetstream.keep_online). Key-value and object stores count as
// streams. No I/O.
// Source: observed on 2.9.10, 2.10.27 and 2.15.1; see docs/concepts/jetstream.md.
namespace cluster {

extern const findings::Kind kStaleReads;

// The reason reported when a stream is not scaled up because new replicas could serve stale reads.
// The operator must then accept either stale reads or an outage (invariant I29).
inline constexpr const char* kStaleReadsObstacle =
    "adding replicas could cause direct gets to return stale values";

// The reason reported for the streams and consumers that do not fit into the ScalingBudget.
inline constexpr const char* kBudgetObstacle =
    "scaling all streams and consumers would put too much load on the servers";

// Returns whether adding replicas would break the read-after-write consistency that the stream's
// clients currently have.
bool may_get_stale_reads(const RaftGroupView& group);

// The smallest replica count that keeps quorum while one server is down.
inline constexpr int kOnlineReplicas = 3;

// A stream or durable consumer that has too few replicas to stay online during a restart. A
// consumer qualifies only if it sets its own replica count.
struct ReplicationCandidate {
  std::string key;            // key in RaftGroups
  RaftGroupView group;        // points into the snapshot
  std::string obstacle = {};  // why the group cannot be kept online; empty if it can

  std::uint64_t bytes_to_copy() const;
};

// Facts that affect the selection, but are not in the monitoring data.
struct ReplicationContext {
  std::set<std::string> scaled = {};  // keys of the groups that an unfinished run has selected
  plan::ShortOutages short_outages = {};
  // Returns why the run cannot change the group, or an empty string if it can. Optional.
  std::function<std::string(const RaftGroupView&)> find_obstacle = nullptr;
  GroupLimits group_limits = {};  // only an estimate may omit them
};

// Returns the streams and consumers that need extra replicas to stay online under the plan's
// policy. Each stream precedes its consumers. `before` supplies the versions that a rollback would
// restore.
//
// Unless the plan sets keep_online, a group that would only be offline on the context's
// `short_outages` is omitted, and the total is limited by a ScalingBudget. The budget goes first to data
// that a restart would erase, then to groups whose risk is not accepted, then to the busiest.
std::vector<ReplicationCandidate> replication_candidates(const plan::Plan& plan,
                                                         const Snapshot& now,
                                                         const Baseline& before = {},
                                                         const ReplicationContext& context = {});

// Returns whether the budget has excluded any of the candidates.
bool exceeds_budget(const std::vector<ReplicationCandidate>& candidates);

// Returns how many of the candidate streams and consumers can be kept online by adding replicas,
// and the total number of bytes to copy.
plan::Replication total_of(const std::vector<ReplicationCandidate>& candidates);

// Sets the view's short outages, and updates the replicas that are still needed.
void allow_short_outages(plan::ClusterView& view,
                         plan::ShortOutages outages,
                         const plan::Plan& plan,
                         const Snapshot& now);

}  // namespace cluster
