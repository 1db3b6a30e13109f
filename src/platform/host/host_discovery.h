// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/discovery.h"

#include <string>
#include <vector>

namespace platform {

// Returns all NATS servers running on `search.hosts`. Fails if a host cannot be inspected.
base::Result<std::vector<Candidate>> find_remote_processes(const Search& search);

// Resolves the host in `spec` using the user's ssh config. For example, the alias "h1" might
// resolve to "10.0.0.1".
base::Result<std::string> ssh_address(const plan::ExecutorSpec& spec);

}  // namespace platform
