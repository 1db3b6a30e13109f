// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

// Stops a server using lame duck mode, in which it stops accepting clients, transfers its JetStream
// leaders and notifies its clients. After the grace period, the server gradually closes the
// connections and exits. A server without clients exits immediately.
// Source: docs.nats.io/running-a-nats-service/nats_admin/lame_duck_mode
namespace actions {

// Returns whether the server is in lame duck mode, which is assumed if its process is running but
// no longer listens on the client port.
// Source: nats-server server/server.go, lameDuckMode closes the listener first.
bool is_in_lame_duck_mode(const platform::RunningServer& server, const plan::Node& node);

// Moves as many of the node's clients as possible to other servers before the node enters lame duck
// mode (see client_drain.h).
StepResult move_clients_away(Context& context, const plan::Node& node);

// Checks that the server is safe to stop, puts it into lame duck mode (unless a Pod eviction
// already has), and waits for it to exit. The platform (e.g. systemd or Kubernetes) then restarts
// the server, except for the temporary node. Lame duck mode is cut short in two cases:
// - All clients have left.
// - None of the disconnected clients can reach another server. They are waiting for this server to
//   come back, and may stop retrying.
// `confirm` is passed to DrainRecorder::confirm_stop().
StepResult stop_by_lame_duck_mode(Context& context,
                                  const plan::Node& node,
                                  const platform::RunningServer& server,
                                  const std::function<StepResult()>& confirm = nullptr);

}  // namespace actions
