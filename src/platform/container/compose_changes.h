// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "platform/container/container.h"

#include <string>
#include <vector>

// What Compose would change if it recreated the container of a service. Pure.
namespace platform {

struct ComposeEffect {
  bool recreates = false;  // the container itself
  // The other containers that it creates, stops or replaces, and the networks and volumes that it
  // removes: "Network shop_default".
  std::vector<std::string> others = {};
};

// Reads the output of `docker compose --dry-run up`, such as " Container shop-a-1  Recreate".
ComposeEffect read_dry_run(const std::string& output, const std::string& container);

// The next two functions return keys of the Compose file. `config` is the output of
// `docker compose config --format json`.

// Returns the settings that the container has got by hand, with `docker update` or
// `docker network connect`. Compose does not notice them, and its next container lacks them.
std::vector<std::string> manual_settings(const base::Json& config, const Container& container);

// Returns the keys in which the service has a value that the container lacks. Only the usual keys
// are compared, so the result can describe a change, but not rule one out.
std::vector<std::string> changed_settings(const base::Json& config, const Container& container);

}  // namespace platform
