// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/poller.h"
#include "plan/plan.h"

#include <string>

namespace checks {

// Returns a sentence about the servers that are neither listed nor excluded and run another release
// than the plan's; empty if there are none. Sends requests to them.
std::string describe_outdated_servers(const plan::Plan& plan, cluster::Poller& poller);

}  // namespace checks
