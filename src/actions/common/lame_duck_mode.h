// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

// Stops a server by lame duck mode. In it, a server accepts no more clients, transfers its JetStream
// leaders and notifies its clients. After the grace period it closes them gradually, and exits. A
// server without clients exits immediately.
// Source: docs.nats.io/running-a-nats-service/nats_admin/lame_duck_mode
namespace actions {

// Returns whether the process is running, but no longer listens on its client port.
// Source: nats-server server/server.go, lameDuckMode closes the listener first.
bool is_in_lame_duck_mode(const platform::RunningServer& server, const plan::Node& node);

// Moves the clients that can be moved before lame duck mode (client_drain.h).
base::Result<void> move_clients_away(Context& context, const plan::Node& node);

// Confirms the stop, begins lame duck mode unless an eviction has, and waits until the server has exited. The platform then
// starts a member again. The rest of lame duck mode is not waited out in two cases:
// - All clients have left.
// - None of the clients that it has closed finds another server. They wait for this one, and may
//   give up.
base::Result<void> stop_by_lame_duck_mode(Context& context,
                                          const plan::Node& node,
                                          const platform::RunningServer& server);

}  // namespace actions
