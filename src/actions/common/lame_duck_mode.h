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

// Moves the clients first if that is possible (client_drain.h), confirms the stop (server.h), and
// waits until the server has exited. The rest of its lame duck mode is not waited out in two cases:
// - All clients have left.
// - None of the clients that it has closed finds another server. They wait for this one, and may
//   give up.
base::Result<void> drain_and_stop(Context& context,
                                  const plan::Node& node,
                                  const platform::RunningServer& server);

}  // namespace actions
