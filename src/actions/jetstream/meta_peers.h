// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "cluster/lost_quorum.h"

namespace actions {

// Removes a stopped server from the meta group, and waits until the meta leader no longer lists it.
// The server's replicas are then reassigned to other servers, where they start out empty.
// Source: nats-server server/jetstream_api.go, jsLeaderServerRemoveRequest.
base::Result<void> remove_meta_peer(Context& context, const cluster::MetaPeer& gone);

// Lowers the quorum to the number of survivors, and waits until they have elected a leader. Each of
// them must then vote, so the leader has the most complete log. The lost peers must be removed within
// five minutes. Source: nats-server server/raft.go, RescueQuorum.
base::Result<void> rescue_meta_group(Context& context, const cluster::LostQuorum& group);

}  // namespace actions
