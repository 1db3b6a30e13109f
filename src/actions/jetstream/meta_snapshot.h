// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

#include <set>
#include <string>

// Makes servers store the current replica counts in a snapshot of the JetStream meta group. Until
// then, some versions apply the previous count when they start (starts-with-old-replica-count).
//
// No API requests a snapshot. A server takes one when it becomes the meta leader, and once a minute.
// The options meta_compact and meta_compact_size suppress both.
// Source: nats-server server/jetstream_cluster.go, monitorCluster.
namespace actions {

// Long enough for the snapshot that a server takes once a minute.
inline constexpr base::nanoseconds kPeriodicSnapshotTimeout = std::chrono::seconds(70);

// Makes each of `nodes` that needs a snapshot the meta leader in turn, and then returns the
// leadership (invariant I9). If that fails, or without access to the system account, waits up to
// `timeout` for periodic snapshots. The servers must have applied the new replica counts.
//
// Returns the nodes whose snapshot monitoring has not confirmed. The only error is
// ErrorCode::canceled.
base::Result<std::set<std::string>> take_meta_snapshots(const Context& context,
                                                        std::set<std::string> nodes,
                                                        base::nanoseconds timeout);

}  // namespace actions
