// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

#include <string>

// Keeps other programs' /healthz requests away from the moment at which an R1 consumer gets more
// replicas. On some versions, such a request erases its acks (health-check-resets-replicas).
//
// /varz counts the requests, but not their options, so a harmless probe looks like any other. natsctl
// therefore makes its change between two of them, and gives up only if they leave no time for that.
namespace actions {

// Returns whether the stream or consumer has acks on disk that a request to `node` could erase.
bool is_exposed_to_health_checks(const cluster::Snapshot& now,
                                 const cluster::RaftGroupView& group,
                                 const std::string& node);

// Returns right after a request that followed a pause, or once no regular request is to be expected.
// Fails with ErrorCode::refused if the requests never pause. The caller must hold a
// cluster::Poller::ScalingGuard, which stops natsctl's own requests.
base::Result<void> wait_for_gap_in_health_checks(const Context& context, const std::string& node);

}  // namespace actions
