// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "cluster/raft_groups.h"

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

// Concurrency for all that is done per stream or consumer.
namespace actions {

using Groups = std::vector<const cluster::RaftGroupView*>;

// How many groups are worked on at a time.
enum class Concurrency : std::size_t {
  // A server drops requests when 10,000 are pending. It waits 250 ms in each step-down before 2.11.
  // Source: nats-server server/jetstream_api.go
  requests = 64,
  // Each transfer of messages reads from a disk as fast as it can.
  transfers = 4,
};

// Calls `work` for each group, in their order and on several threads. These have the WaitContext of
// the caller. Reports a count as progress, such as "backing up streams: 12 of 300". The count also
// precedes the progress of the calls.
//
// Begins no further call after an error or a stop request, and waits for those in progress. Returns
// the first error, or ErrorCode::canceled.
base::Result<void> for_each_group(
    const Context& context,
    const std::string& activity,
    const Groups& groups,
    Concurrency concurrency,
    const std::function<base::Result<void>(const cluster::RaftGroupView&)>& work);

}  // namespace actions
