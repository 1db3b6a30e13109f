// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/container.h"
#include "platform/container/engine.h"
#include "platform/server_control.h"

#include <string>
#include <vector>

// Signals a container's server that keeps running. The engine's own `kill` cannot do that: whatever the
// signal, Docker takes it for a manual stop, and no longer applies the restart policy, even after a
// reboot. The server's binary sends the signal from inside the container instead.
// Source: moby daemon/kill.go, killWithSignal (20.10 to 28); nats-server server/signal.go, ProcessSignal
namespace platform {

// Returns the arguments of the engine's CLI that send the signal, which is Signal::reload or
// Signal::reopen_log. `target` names the container in them. Runs `nats-server -v` in the container if
// that has a restart policy.
base::Result<std::vector<std::string>> signal_arguments(Engine& engine,
                                                        const Container& container,
                                                        const std::string& target,
                                                        Signal signal);

// Sends any signal to the container's server, through the engine's API.
base::Result<void> signal_container(Engine& engine, const Container& container, Signal signal);

}  // namespace platform
