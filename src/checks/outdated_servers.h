// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/poller.h"
#include "plan/plan.h"

#include <string>

namespace checks {

// Returns a message listing the servers that the plan neither lists nor excludes and that are not
// on the target version, or an empty string if there are none. Queries those servers.
std::string describe_outdated_servers(const plan::Plan& plan, cluster::Poller& poller);

}  // namespace checks
