// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "config/server_config.h"
#include "plan/plan.h"

// Decides where the temporary node listens. Unless the plan sets an address, no listener binds more
// widely than the same listener of the member that the node copies.
namespace config {

// Corrects the addresses that plan::place_temp_node() has taken from the member's, which may belong
// to a load balancer, a NAT gateway or the loopback. A listener gets the address that the member binds or, if the
// member binds all interfaces, that of the routes. Reads the member's config only if its addresses
// have different hosts, and changes nothing if that fails.
void settle_temp_addresses(plan::Plan& plan);

// Replaces the listeners in `config`, a copy of `member`, with those of the temporary node. Fails if
// an address that the plan does not set would expose a port that `member` keeps on the loopback.
base::Result<void> set_temp_listeners(ServerConfig& config,
                                      const ServerConfig& member,
                                      const plan::Plan& plan);

}  // namespace config
