// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "discover/discover.h"

#include <vector>

// What discovered servers say about each other. Pure.
namespace discover {

// Sets `peer_address` of each server from the routes of the others.
void set_peer_addresses(std::vector<DiscoveredServer>& servers);

// Returns the servers that have routes to `servers` but are not among them.
std::vector<nats::RoutePeer> missing_peers(const std::vector<DiscoveredServer>& servers);

// Returns ErrorCode::invalid, naming the groups, unless routes, gateways or leaf node connections
// connect all servers. A member without any route is left to the checks.
base::Result<void> check_connected(const std::vector<DiscoveredServer>& servers);

}  // namespace discover
