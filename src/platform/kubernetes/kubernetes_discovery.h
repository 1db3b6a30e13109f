// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/discovery.h"

#include <vector>

namespace platform {

// Returns the Pods of `search.stateful_set` in ordinal order. Pods whose server is not running are
// marked as down. Unless the search specifies the server's container, uses the container whose name
// or image is "nats".
base::Result<std::vector<Candidate>> find_pods(const Search& search);

}  // namespace platform
