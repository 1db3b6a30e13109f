// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"

#include <functional>

namespace checks {

using HostCheck =
    std::function<findings::Findings(const plan::Node& node, const platform::Facts& facts)>;

// Calls `check` for each node of the input whose host is reachable, for several nodes at a time. Returns the
// findings in the order of the nodes.
findings::Findings for_each_host(const Input& input, const HostCheck& check);

}  // namespace checks
