// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "actions/common/best_effort.h"
#include "plan/cluster_view.h"

// Temporarily changes the replica counts of the streams and consumers in Context::scaled. Callers
// must record an entry before scaling its group. The config is re-read just before each update and
// only the replica count is changed, which preserves changes made by others.
namespace actions {

// The note for groups that keep a replica count which persist_replica_counts() has not confirmed.
inline constexpr const char* kNotCrashSafe = "replica count not crash-safe yet";

// Captures the current replica count and leader of a stream or consumer, so that both can be
// restored after scaling.
ScaledGroup original_state_of(const cluster::RaftGroupView& group);

// Returns `keys`, leaving out the streams and consumers listed in `failures` and all consumers of a
// failed stream.
GroupKeys without_failed(const Context& context, GroupKeys keys, const Failures& failures);

// Returns how long to wait for new replicas to copy the given amount of data.
base::nanoseconds copy_timeout(const Context& context, const plan::Replication& copied);

// Scales each stream or consumer in `keys` to its target replica count (ScaledGroup::scaled_to),
// and waits up to `timeout` for the replicas to catch up.
base::Result<Failures> scale_groups(Context& context,
                                    const GroupKeys& keys,
                                    base::nanoseconds timeout);

// Keeps a crash from undoing the scaling of the groups in `keys` that had a single replica, or have
// one now (meta_snapshot.h). Returns the groups for which that is not confirmed after `timeout`.
base::Result<Failures> persist_replica_counts(Context& context,
                                              const GroupKeys& keys,
                                              base::nanoseconds timeout);

// Most publishers retry within this time.
inline constexpr auto kPublisherRetryTime = std::chrono::seconds(10);

// Waits for that long. Call it after scaling a stream down and before scaling it back up.
base::Result<void> wait_for_publishers(Context& context);

// Moves the leader of each group in `keys` back to the server that led it before scaling. Scaling
// down keeps the leader's replica, so this determines where the data ends up.
base::Result<Failures> return_leaders(Context& context,
                                      const GroupKeys& keys,
                                      const cluster::Snapshot& now);

// Restores the original replica counts and removes the groups from Context::scaled, skipping those
// in `failures`. Returns `failures` plus any new failures.
base::Result<Failures> restore_replica_counts(Context& context,
                                              const GroupKeys& keys,
                                              const cluster::Snapshot& now,
                                              Failures failures);

// What to do with a group whose leader is not on its original server.
enum class IfMoved { restore, keep_scaled };

// Restores the original leader and replica count of the temporarily scaled streams and consumers in
// `keys`. Scales down only while the leader has all messages, and scales up only after giving
// publishers time to retry (wait_for_publishers()).
base::Result<Failures> restore_groups(Context& context, GroupKeys keys, IfMoved if_moved);

// Restores every group in Context::scaled.
base::Result<Failures> restore_groups(Context& context);

}  // namespace actions
