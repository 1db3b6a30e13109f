// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "cluster/sample.h"
#include "plan/plan.h"
#include "rules/scaling.h"

// Builds the input of rules::find_scaling_obstacle() from monitoring data. No I/O.
namespace cluster {

// For any stream, with the versions that are running.
rules::Scaling scaling_in(const Snapshot& now);

// For one group during a run. `before` has the versions that a rollback would restore. The result
// points into the snapshot.
rules::Scaling scaling_of(const RaftGroupView& group,
                          const plan::Plan& plan,
                          const Snapshot& now,
                          const Baseline& before = {});

// Returns why replica counts cannot be changed safely while the JetStream servers run a mix of their
// current versions and `later`. Empty if they can, or if those are all the same.
std::string find_obstacle_of_mix(const Snapshot& now, const rules::Versions& later = {});

// Returns whether a change of a replica count may not finish until the servers run the same version.
bool may_scaling_hang(const Snapshot& now);

}  // namespace cluster
