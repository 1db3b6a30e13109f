// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "cluster/offline_peers.h"

namespace actions {

// Removes a stopped server from the meta group, and waits until the meta leader no longer lists it.
// The server's replicas are then reassigned to other servers, where they start out empty.
// Source: nats-server server/jetstream_api.go, jsLeaderServerRemoveRequest.
base::Result<void> remove_meta_peer(Context& context, const cluster::MetaPeer& gone);

}  // namespace actions
