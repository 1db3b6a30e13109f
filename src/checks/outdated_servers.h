// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/poller.h"
#include "plan/plan.h"

#include <string>

namespace checks {

// Finds servers that the upgrade missed: those that are neither listed nor excluded in the plan and
// do not run the target version. Returns a message naming them, or an empty string if there are
// none. Sends requests to the unlisted servers.
std::string describe_outdated_servers(const plan::Plan& plan, cluster::Poller& poller);

}  // namespace checks
