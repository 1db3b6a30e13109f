// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "actions/common/server_state.h"

#include <string>
#include <vector>

// Helpers shared by the actions that start, stop and identify servers.
namespace actions {

// Returns the step's node, or an error if the step has no node or the plan does not contain it.
base::Result<const plan::Node*> require_step_node(const Context& context);

base::Result<platform::Executor*> executor_of(const Context& context, const std::string& node);

// Returns a context for running the sub-step `part`, which may target a different node.
Context context_for(const Context& context, const playbook::Step& part);

// Returns the state of the node's host. For the node that the current step targets, the result is
// cached until natsctl takes over management of the server (adopt()). Caching is safe because every
// operation verifies the PID and start time of the server process.
base::Result<platform::Facts> facts_of(Context& context, const plan::Node& node);

// Returns the node's running server after verifying its name, cluster, server ID, client port and
// process (invariant I2). If natsctl manages the process, the monitoring endpoint need not respond,
// because the PID and start time are already known. Returns ErrorCode::not_found if no server is
// running, and ErrorCode::refused on a mismatch.
base::Result<platform::RunningServer> verified_server(Context& context, const plan::Node& node);

// Polls the node and returns its current ServerState.
base::Result<ServerState> observe_server(Context& context, const plan::Node& node);

// Waits for the process to exit, reporting the remaining clients as progress. Returns
// ErrorCode::timeout after `timeout` or as soon as `should_give_up` returns true, and
// ErrorCode::canceled if a stop is requested.
base::Result<void> wait_for_exit(Context& context,
                                 const plan::Node& node,
                                 const base::ProcessId& id,
                                 base::nanoseconds timeout,
                                 const std::function<bool()>& should_give_up = nullptr);

// Starts the server if necessary (Executor::start()), and waits for its monitoring endpoint to
// respond. Fails with the server's last output if the process exits. Also fails if the server's
// config does not match the plan. A timeout is not an error; the health gate handles that case.
StepResult start_and_wait(Context& context, const plan::Node& node);

// Sends SIGINT, SIGTERM and SIGKILL in this order, and waits for the process to exit after each.
base::Result<void> stop_with_escalation(Context& context,
                                        const plan::Node& node,
                                        const base::ProcessId& id);

// Restarts the server without lame duck mode.
StepResult restart_at_once(Context& context, const plan::Node& node);

// Puts the node's running server under natsctl's management, so that natsctl can later start it
// again with its current binary. Does nothing if no server is running.
base::Result<void> adopt(Context& context, const plan::Node& node);

// Returns the number of JetStream consumers recorded for the node before the run changed it.
std::int64_t count_consumers_before(const Context& context, const plan::Node& node);

// Returns how long lame duck mode may take on the node: the longer of the plan's drain duration and
// the server's lame duck duration, plus the time to shut down `consumers` consumers. Uses the
// nats-server default if the config sets no duration or cannot be read.
base::nanoseconds drain_limit(const plan::Plan& plan,
                              const plan::Node& node,
                              std::int64_t consumers = 0);

}  // namespace actions
