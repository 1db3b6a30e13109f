// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/discovery.h"

#include <vector>

namespace platform {

// Returns the Pods of the search's StatefulSet in ordinal order. Fails if the server of one of them is not
// running. Unless the search names the server's container, it is the one whose name or image is "nats".
base::Result<std::vector<Candidate>> find_pods(const Search& search);

}  // namespace platform
