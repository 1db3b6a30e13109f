// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "actions/common/help.h"
#include "plan/cluster_view.h"

// Changes the replica counts of streams and consumers for a while, as Context::scaled says. Record an
// entry before its change. Only the count is changed, in a config that is read directly before, so that
// the changes of others remain.
namespace actions {

// Returns the entry for a group as it is now.
ScaledGroup original_state_of(const cluster::RaftGroupView& group);

// Returns the groups that have not failed, and whose stream has not.
GroupKeys without_failed(const Context& context, GroupKeys keys, const Failures& failures);

// Returns how long to wait for new replicas that copy this much.
base::nanoseconds copy_timeout(const Context& context, const plan::Replication& copied);

// Gives the groups the count `scaled_to`, and waits up to `timeout` until their replicas are current.
base::Result<Failures> scale_groups(Context& context,
                                    const GroupKeys& keys,
                                    base::nanoseconds timeout);

// Call it between scaling a stream down and up. Waits ten seconds, in which most publishers retry.
base::Result<void> wait_for_publishers(Context& context);

// Makes the recorded servers the leaders, whose replicas remain if a group is scaled down.
base::Result<Failures> return_leaders(Context& context,
                                      const GroupKeys& keys,
                                      const cluster::Snapshot& now);

// Gives the groups their original counts and forgets them, except for `failures`. Returns all that remain.
base::Result<Failures> return_counts(Context& context,
                                     const GroupKeys& keys,
                                     const cluster::Snapshot& now,
                                     Failures failures);

// Does both for all entries. Replicas are removed only while a complete one leads. They are added only
// after wait_for_publishers().
base::Result<Failures> restore_groups(Context& context);

}  // namespace actions
