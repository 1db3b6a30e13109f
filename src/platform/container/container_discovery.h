// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/container.h"
#include "platform/container/engine.h"

#include <string>
#include <vector>

// Discovers containers before a plan exists. `host` is the address of the engine's host as reached
// from here ("127.0.0.1" if local); `spec` describes the access, as for executors.
namespace platform {

// A running container that may run a NATS server.
struct DiscoveredContainer {
  Container container;
  std::string image;         // as named when the container was created
  plan::fs::path directory;  // working directory of its process
  // Addresses of its ports: as published, and by container name (container_names.h).
  std::vector<plan::Address> listens;
};

// Returns the containers of a Compose project, sorted by name. Omits stopped containers and those
// that natsctl keeps for a rollback. Read-only.
base::Result<std::vector<DiscoveredContainer>> find_compose_containers(
    Engine& engine,
    const std::string& project,
    const std::string& host,
    const plan::ExecutorSpec& spec);

// Returns the container with this name, or ErrorCode::refused if it is not running.
base::Result<DiscoveredContainer> find_container(Engine& engine,
                                                 const std::string& name,
                                                 const std::string& host,
                                                 const plan::ExecutorSpec& spec);

}  // namespace platform
