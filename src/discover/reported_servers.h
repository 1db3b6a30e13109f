// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/unlisted_servers.h"
#include "discover/discover.h"

#include <vector>

// Servers that are known only from the monitoring data of other servers.
namespace discover {

// Returns the servers that have routes to `servers` but are not among them. Connects to them
// to get their names, for a few seconds at most.
std::vector<cluster::UnlistedServer> find_missing_servers(
    const std::vector<DiscoveredServer>& servers);

// Builds the description of a server whose monitoring is unreachable, using data from its peer
// `reporter`. No I/O.
DiscoveredServer reported_server(const cluster::UnlistedServer& unlisted,
                                 const DiscoveredServer& reporter);

}  // namespace discover
