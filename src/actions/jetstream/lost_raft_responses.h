// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

// Works around a nats-server bug (may-lose-raft-responses) in which a server receives messages
// from its Raft peers, but its responses never reach them. The goroutine that sends all Raft
// responses (sendq.go, internalLoop) looks up the system account only once. If the account has not
// been set yet (server.go, setSystemAccount), every response is dropped until the server restarts.
// The server stays up to date and /healthz may even return 200, but its peers consider it offline.
// Observed in one in ten starts on a busy host.
namespace actions {

// Waits until the JetStream meta leader has heard from the newly started server. If the server
// hears from the leader but the leader gets no response for several seconds, restarts the server,
// up to three times. Returns immediately if no leader lists the server as a peer; the health gate
// reports that case.
StepResult restart_if_raft_responses_lost(Context& context, const plan::Node& node);

}  // namespace actions
