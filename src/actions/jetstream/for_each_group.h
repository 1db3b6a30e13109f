// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "cluster/raft_groups.h"

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

// Runs per-stream and per-consumer work concurrently.
namespace actions {

using Groups = std::vector<const cluster::RaftGroupView*>;

// The number of streams or consumers that for_each_group() processes at a time.
enum class Concurrency : std::size_t {
  // The concurrency limit for work that only sends API requests. The limit is high because each
  // step-down takes 250 ms on servers older than 2.11. It is still far below the 10,000 pending
  // requests at which a server starts dropping requests.
  // Source: nats-server server/jetstream_api.go
  requests = 64,
  // The concurrency limit for work that transfers messages. The limit is low because each transfer
  // reads from disk at full speed.
  transfers = 4,
  // The concurrency limit for scaling streams up. A server creates replicas one at a time. If it
  // falls behind, it misses their first election, and the streams have no leader for 4 to 9 s.
  scale_ups = 4,
};

// Calls `work` for each group, in order, on several threads that inherit the caller's WaitContext.
// Reports progress such as "backing up streams: 12 of 300", followed by any progress that `work`
// reports.
//
// After an error or a stop request, starts no new calls and waits for the running ones. Returns the
// first error, or ErrorCode::canceled.
base::Result<void> for_each_group(
    const Context& context,
    const std::string& activity,
    const Groups& groups,
    Concurrency concurrency,
    const std::function<base::Result<void>(const cluster::RaftGroupView&)>& work);

}  // namespace actions
