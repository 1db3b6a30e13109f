// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "cluster/stream_access.h"

#include <functional>
#include <map>
#include <set>
#include <string>

// Waits for the replicas and leaders of single streams and consumers. Groups are identified by their
// keys in cluster::RaftGroups.
namespace actions {

// Polls until every JetStream server has reported its state, so that no stream is missing.
base::Result<cluster::Snapshot> poll_all_streams(Context& context);

// Returns whether no server has the group anymore, which excuses a request that has failed.
bool is_deleted(Context& context, const std::string& key);

// Repeats `attempt` until it succeeds, and reports its errors as progress. Returns the last error
// after `timeout`; ErrorCode::canceled if the run is stopped.
base::Result<void> retry(Context& context,
                         base::nanoseconds timeout,
                         const std::function<base::Result<void>()>& attempt);

// Waits until these groups, and the durable consumers of these streams, have a leader and exactly
// their configured replicas, all of them current. Ignores groups that were deleted.
base::Result<void> wait_for_replicas(Context& context,
                                     const std::set<std::string>& keys,
                                     base::nanoseconds timeout);

// Transfers the leadership of each group to a node, at moments when all its replicas are current.
// Before 2.11 that takes several elections. Ignores groups without a replica on their node.
base::Result<void> transfer_leaders(Context& context,
                                    cluster::StreamAccess& access,
                                    const std::map<std::string, std::string>& node_by_key,
                                    base::nanoseconds timeout);

}  // namespace actions
