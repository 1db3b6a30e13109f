// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "findings/finding.h"
#include "plan/plan.h"

#include <string>

// The risks that a server restart poses to clients and streams. Preflight checks raise them before
// a run. If a risk is accepted, gates and actions tolerate that specific effect and nothing else.
namespace cluster {

extern const findings::Kind kSingleServer;         // subject: a node
extern const findings::Kind kJetStreamApiOffline;  // no subject

// The following findings use RaftGroupView::path() as their subject.
extern const findings::Kind kStreamOffline;
extern const findings::Kind kStreamLost;
extern const findings::Kind kStoreLost;
extern const findings::Kind kStreamUnhealthy;
extern const findings::Kind kDeletedMessages;  // raised only during a run
extern const findings::Kind kStreamDamaged;
extern const findings::Kind kAcknowledgedMessages;

// Returns kStreamLost or kStreamOffline if restarting one of the group's servers would have that
// effect. Returns nullptr otherwise, or if the group is a consumer that is affected only through
// its stream.
const findings::Kind* restart_risk(const RaftGroupView& group);

// Returns the finding subject for restart_risk(): the group's path, with * in place of an ephemeral
// consumer's random name.
std::string restart_risk_subject(const RaftGroupView& group);

// Returns whether the group is a work queue or interest stream with consumers, whose upgraded
// replicas would retain acked messages as long as the leader runs the old version.
bool needs_upgraded_leader(const plan::Plan& plan, const RaftGroupView& group, const Snapshot& now);

// Returns whether all replicas are too old to vote for a replica on the target version. If so, a
// step-down that picks the first upgraded replica leaves the group leaderless for 5 to 10 s.
bool has_only_old_voters(const plan::Plan& plan, const RaftGroupView& group, const Snapshot& now);

// Returns whether at least half of the replicas are too old to vote for an upgraded replica, which
// therefore cannot win an election.
bool has_old_majority(const plan::Plan& plan, const RaftGroupView& group, const Snapshot& now);

// Returns the kAcknowledgedMessages risk for a stream whose leader cannot be moved to an upgraded
// server.
findings::Finding queue_with_old_leader(const RaftGroupView& stream,
                                        const std::string& obstacle,
                                        std::string remedy = {});

// Returns whether the stream or consumer is R1 and the operator has accepted losing it.
bool is_loss_expected(const plan::Plan& plan, const std::string& path, Storage storage);

// Returns whether the operator has accepted that the group is unhealthy, in which case nothing
// should wait for it.
bool is_known_unhealthy(const plan::Plan& plan, const RaftGroupView& group);

}  // namespace cluster
