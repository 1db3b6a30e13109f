// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/container.h"
#include "platform/container/engine.h"

#include <map>
#include <string>
#include <vector>

// The settings of a Podman container that Podman's Docker API omits or masks.
// Source: podman libpod/container_inspect.go; podman-run(1), --secret and --userns.
namespace platform {

struct PodmanDetails {
  std::vector<std::string> create_command =
      {};                                 // empty if the container was created through an API
  int monitor_pid = 0;                    // of conmon, the parent of the container's process
  std::vector<std::string> secrets = {};  // names
  std::vector<std::string> secret_options = {};  // the values of --secret
  std::vector<plan::fs::path> secret_files = {};
  std::map<std::string, std::string> secret_variables = {};  // the name of each variable's secret
  // The value of --userns that gives another container the same user IDs. Empty if the container has
  // no user namespace of its own.
  std::string user_namespace = {};
};

// Parses the response to /libpod/containers/ID/json. No I/O.
PodmanDetails read_podman_details(const base::Json& response);

// Returns no details for Docker.
base::Result<PodmanDetails> fetch_podman_details(Engine& engine,
                                                 const plan::ExecutorSpec& spec,
                                                 const Container& container);

// Returns the container with a user namespace that the Docker API can create. No I/O.
Container with_user_namespace(Container container, const PodmanDetails& details);

// Does the same, and adds the real values of the container's secret variables.
base::Result<Container> with_podman_details(Engine& engine,
                                            Container container,
                                            const PodmanDetails& details);

}  // namespace platform
