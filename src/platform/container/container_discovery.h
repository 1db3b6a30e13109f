// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/discovery.h"

#include <vector>

namespace platform {

// Returns the containers that match the search, either locally or on each of `search.hosts`. For a
// Compose project, returns all running containers plus any stopped NATS servers, sorted by name.
base::Result<std::vector<Candidate>> find_containers(const Search& search);

}  // namespace platform
