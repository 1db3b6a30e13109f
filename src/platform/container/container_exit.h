// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "platform/container/container.h"
#include "platform/exit_evidence.h"

#include <optional>
#include <string>

namespace platform {

// What a container engine remembers of the time since a server has started. An engine forgets a
// container's exit code when it restarts the container. Docker keeps only its last 256 events, and
// loses them when it restarts.
struct ContainerHistory {
  base::WallTime started;                   // the server's start time
  base::WallTime booted = {};               // the host's boot time
  std::optional<Container> container = {};  // the container that has the node's name now
  std::string log = {};                     // of that container, with a timestamp on each line
  std::string events = {};                  // for that name, one JSON object per line
  bool is_podman = false;
};

// Returns the parts of the history that are known to describe the exit of that server. No I/O.
ExitEvidence read_container_exit(const ContainerHistory& history);

}  // namespace platform
