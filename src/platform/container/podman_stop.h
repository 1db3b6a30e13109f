// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/container.h"
#include "platform/container/engine.h"
#include "platform/executor.h"

#include <chrono>

namespace platform {

// Stops a server in a Podman container that has a restart policy.
//
// Podman (4.3) cannot change a policy. It restarts a container whose process exits after a signal,
// but not one that it stops itself. A stop by Podman sends the container's own stop signal, which
// must be SIGUSR2 or SIGTERM for a drain. The audit checks this.
class PodmanStop {
 public:
  // `client` is the server's client address in the plan. `engine` must outlive this object.
  PodmanStop(Engine& engine, Container container, plan::Address client);

  // Sends a signal that stops the server. Does not wait for its exit.
  base::Result<void> send(Signal signal);

 private:
  base::Result<void> start_lame_duck();
  base::Result<void> stop(std::chrono::seconds timeout);

  Engine& engine_;
  Container container_;
  plan::Address client_;
};

}  // namespace platform
