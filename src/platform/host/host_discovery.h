// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/discovery.h"

#include <string>
#include <vector>

namespace platform {

// Returns all NATS servers running on `search.hosts`. Fails if a host cannot be inspected.
base::Result<std::vector<Candidate>> find_remote_processes(const Search& search);

// Returns the address that ssh connects to according to the user's configuration: "10.0.0.1" for
// the alias h1.
base::Result<std::string> ssh_address(const plan::ExecutorSpec& spec);

}  // namespace platform
