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

// Waits until the leader of JetStream's meta group has had contact with the server since its start.
// Restarts the server, up to three times, if it knows the leader but the leader has had no contact
// with it for several seconds. Returns immediately if no leader has it among its peers; the gate
// reports other reasons for a missing peer.
base::Result<void> restart_if_raft_responses_lost(Context& context, const plan::Node& node);

}  // namespace actions
