// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "findings/finding.h"
#include "plan/plan.h"

#include <string>

// The risks that a server restart poses to clients and streams. Preflight checks report them before
// a run. If the operator accepts a risk, the run tolerates only the disruption that the risk
// describes.
namespace cluster {

extern const findings::Kind kSingleServer;         // subject: a node
extern const findings::Kind kJetStreamApiOffline;  // no subject

// Each of the following findings concerns one stream or consumer, which is identified by its path
// (e.g. "APP/ORDERS").
extern const findings::Kind kStreamOffline;
extern const findings::Kind kMemoryOnlyData;
extern const findings::Kind kStoreNotPersistent;
extern const findings::Kind kStreamUnhealthy;
extern const findings::Kind kMessagesMissing;  // raised only during a run
extern const findings::Kind kStreamDamaged;
extern const findings::Kind kAckedMessagesRetained;

// Returns kMemoryOnlyData if restarting one of the group's servers would erase the group's data, or
// kStreamOffline if it would make the group unavailable. Returns nullptr otherwise, or if the group
// is a consumer that is affected only through its stream.
const findings::Kind* restart_risk(const RaftGroupView& group);

// Returns the name under which a restart risk is reported for this stream or consumer, e.g.
// "APP/ORDERS". An ephemeral consumer's random name is replaced by "*".
std::string restart_risk_subject(const RaftGroupView& group);

// Returns whether the group's leader must be moved to an upgraded server. This applies to work
// queues and interest streams with consumers, where upgraded replicas would retain acked messages
// as long as the leader runs the old version.
bool needs_upgraded_leader(const plan::Plan& plan, const RaftGroupView& group, const Snapshot& now);

// Returns whether every replica runs a version that is too old to vote for a replica on the target
// version. If so, handing leadership to the first upgraded replica would leave the group leaderless
// for 5 to 10 s.
bool has_only_old_voters(const plan::Plan& plan, const RaftGroupView& group, const Snapshot& now);

// Returns whether at least half of the replicas run a version that is too old to vote for an
// upgraded replica. If so, an upgraded replica cannot win an election.
bool has_old_majority(const plan::Plan& plan, const RaftGroupView& group, const Snapshot& now);

// Builds the warning that upgraded replicas of a stream may retain acked messages
// (kAckedMessagesRetained), because its leader cannot be moved to an upgraded server.
findings::Finding queue_with_old_leader(const RaftGroupView& stream,
                                        const std::string& obstacle,
                                        std::string remedy = {});

// Returns whether the stream or consumer is R1 and the operator has accepted losing it.
bool is_loss_expected(const plan::Plan& plan, const std::string& path, Storage storage);

// Returns whether the operator has chosen to proceed even though this Raft group is unhealthy. If
// so, the run should not wait for the group to recover.
bool is_known_unhealthy(const plan::Plan& plan, const RaftGroupView& group);

}  // namespace cluster
