// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

// Workaround for a nats-server defect (rules::kMayLoseRaftResponses): a server receives the messages of its
// Raft peers, but they do not receive its responses. The goroutine that sends the responses of all
// Raft groups (sendq.go, internalLoop) reads the system account once, possibly before it is set
// (server.go, setSystemAccount); then all responses are dropped until the server is restarted. The
// server is up to date, /healthz may or may not return 200, and its peers consider it offline.
// Observed on a busy host in one of ten starts.
namespace actions {

// Waits until the JetStream meta leader has heard from the newly started server. If the server sees
// the leader but its responses do not arrive for several seconds, restarts the server, up to three
// times. Returns immediately if no leader lists the server as a peer; the health gate reports that
// case.
base::Result<void> restart_if_raft_responses_lost(Context& context, const plan::Node& node);

}  // namespace actions
