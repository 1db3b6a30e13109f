// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "platform/container/container.h"

#include <string>
#include <vector>

// Determines what Compose would change by recreating a service's container. No I/O.
namespace platform {

struct ComposeEffect {
  bool recreates = false;  // the service's own container would be recreated
  // Other containers that Compose would create, stop or replace, and networks and volumes that it
  // would remove, such as "Network shop_default".
  std::vector<std::string> others = {};
};

// Parses the output of `docker compose --dry-run up` to determine what Compose would do to
// `container` and to other resources. A typical line is "Container shop-a-1 Recreate".
ComposeEffect read_dry_run(const std::string& output, const std::string& container);

// The next two functions compare a container with its Compose configuration, and identify each
// differing setting by its key in the Compose file. `config` is the output of `docker compose
// config --format json`.

// Returns the settings that were applied manually with `docker update` or `docker network connect`.
// Compose is unaware of them, so they are lost when it recreates the container.
std::vector<std::string> manual_settings(const base::Json& config, const Container& container);

// Returns the keys whose values in the Compose file are not reflected in the container. Only common
// keys are compared, so an empty result does not rule out a change.
std::vector<std::string> changed_settings(const base::Json& config, const Container& container);

}  // namespace platform
