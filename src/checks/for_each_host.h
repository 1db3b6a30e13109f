// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"

#include <functional>

namespace checks {

using HostCheck =
    std::function<findings::Findings(const plan::Node& node, const platform::Facts& facts)>;

// Calls `check` concurrently for each node in `input` whose host is reachable. Returns the findings
// in node order.
findings::Findings for_each_host(const Input& input, const HostCheck& check);

}  // namespace checks
