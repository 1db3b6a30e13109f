// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/diagnosis.h"
#include "cluster/raft_groups.h"
#include "findings/finding.h"
#include "plan/plan.h"

#include <vector>

// Determines what is wrong with a cluster apart from its individual servers (diagnosis.h): routes,
// gateways, the meta group, accounts and consumers. /healthz covers none of these reliably.
// find_problems() combines both modules, and defines a healthy cluster (invariant I40). No I/O.
//
// Each diagnosis rests on what responding servers report. A route to an unavailable server is only a
// symptom, and gets no diagnosis.
namespace cluster {

extern const findings::Kind kConsumerAhead;  // subject: the consumer

// Takes time linear in the number of routes, streams and consumers.
std::vector<Diagnosis> diagnose_cluster(const plan::Plan& plan, const Snapshot& now);

// Returns what is wrong with `servers`, followed by what is wrong with the cluster. The cluster is
// healthy if and only if the list is empty. Omits a server whose /healthz failure may only be a symptom
// of another entry, so that no entry advises waiting for something that another one prevents.
std::vector<Diagnosis> find_problems(const plan::Plan& plan,
                                     const Snapshot& now,
                                     const std::vector<std::string>& servers,
                                     const Inspections& inspections = {});

// The same for the members of the plan.
std::vector<Diagnosis> find_problems(const plan::Plan& plan, const Snapshot& now);

// A meta group that has had no leader for longer has lost its quorum.
inline constexpr base::nanoseconds kMaxElectionTime = std::chrono::seconds(20);

// Returns whether the samples show something that is a problem only if it lasts, and do not span
// enough time to tell. That takes at most kMaxElectionTime.
bool has_unconfirmed_problem(const plan::Plan& plan, const Snapshot& now);

// Returns whether two running members have no route to each other, and waiting will not help.
bool has_missing_route(const plan::Plan& plan, const Snapshot& now);

// Returns the members whose restart may restore all missing route connections, best first. A restart
// of one of them leaves a full mesh of available servers behind (I39).
std::vector<std::string> find_restarts_for_routes(const plan::Plan& plan, const Snapshot& now);

// A consumer whose position is beyond the last sequence of its stream. This happens if a server loses
// unsynced messages in a power failure, but keeps the consumer's state. The consumer then ignores new
// messages until the stream has caught up. Source: nats-server issues 4566, 5412 and 6159.
struct ConsumerAhead {
  RaftGroupView consumer;  // points into the snapshot
  std::uint64_t position = 0;
  std::uint64_t last_seq = 0;
};

// Needs two samples, because /jsz reads a busy stream before its consumers.
std::vector<ConsumerAhead> find_consumers_ahead(const Snapshot& now);

}  // namespace cluster
