// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "cluster/gone_peers.h"

namespace actions {

// Removes a server that does not run from its meta group, and waits until the leader no longer lists it. The
// meta group then places its replicas on other servers, without their data.
// Source: nats-server server/jetstream_api.go, jsLeaderServerRemoveRequest.
base::Result<void> remove_meta_peer(Context& context, const cluster::MetaPeer& gone);

}  // namespace actions
