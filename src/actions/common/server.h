// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "actions/common/server_state.h"

#include <string>
#include <vector>

// Helpers shared by the actions that start, stop and identify servers.
namespace actions {

// Returns the node of the step; an error if the step has none or the plan does not contain it.
base::Result<const plan::Node*> node_of(const Context& context);

base::Result<platform::Executor*> executor_of(const Context& context, const std::string& node);

// Returns the context for a part of the step that concerns another node, which `part` names.
Context context_for(const Context& context, const playbook::Step& part);

// Returns the state of the node's host. For the node of the step it is cached until adopt() changes
// it; this is safe because a process is identified by PID and start time, which every operation
// verifies.
base::Result<platform::Facts> facts_of(Context& context, const plan::Node& node);

// Returns the node's running server after verifying that name, cluster, server ID, client port and
// process match (I2). Unresponsive monitoring is tolerated for a process that natsctl manages,
// since its PID and start time are known. ErrorCode::not_found: no server is running;
// ErrorCode::refused: a mismatch, which the message describes.
base::Result<platform::RunningServer> verified_server(Context& context, const plan::Node& node);

// Returns what the node runs now, by new data.
base::Result<ServerState> observe_server(Context& context, const plan::Node& node);

// Waits until the process has exited; reports the remaining clients when they change.
// ErrorCode::timeout, with the remaining clients, after `timeout` or as soon as `should_give_up`
// returns true; ErrorCode::canceled if a stop is requested.
base::Result<void> wait_for_exit(Context& context,
                                 const plan::Node& node,
                                 const base::ProcessId& id,
                                 base::nanoseconds timeout,
                                 const std::function<bool()>& should_give_up = nullptr);

// Ensures that a server runs (Executor::start()), and waits until its monitoring responds.
// Returns an error with the
// server's last output as soon as the process exits, or an error if its config differs from the
// plan's. If the server does not respond in time, returns successfully and leaves the check to the
// gate.
base::Result<void> start_and_wait(Context& context, const plan::Node& node);

// Sends SIGINT, SIGTERM and SIGKILL in this order, and waits for the process to exit after each.
base::Result<void> stop_with_escalation(Context& context,
                                        const plan::Node& node,
                                        const base::ProcessId& id);

// Restarts the server without lame duck mode.
base::Result<void> restart_at_once(Context& context, const plan::Node& node);

// Puts the running server under natsctl's management, so that its release can be restored. Does
// nothing if no server is running.
base::Result<void> adopt(Context& context, const plan::Node& node);

// Returns the number of consumers in the node's baseline.
std::int64_t count_consumers_before(const Context& context, const plan::Node& node);

// Returns the max duration of the node's lame duck mode: the larger of the plan's duration and the
// server's own. The latter is nats-server's default if the config does not set it or cannot be
// read. Adds the time that the server needs to close its `consumers`.
base::nanoseconds drain_limit(const plan::Plan& plan,
                              const plan::Node& node,
                              std::int64_t consumers = 0);

}  // namespace actions
