// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/unlisted_servers.h"
#include "discover/discover.h"

#include <vector>

// Finds and describes servers that are known only from their peers' monitoring data.
namespace discover {

// Returns the route peers of `servers` that have not been discovered yet. Spends up to a few
// seconds connecting to those peers to learn their names.
std::vector<cluster::UnlistedServer> find_missing_servers(
    const std::vector<DiscoveredServer>& servers);

// Builds the description of a server whose monitoring is unreachable, using data from its peer
// `reporter`. No I/O.
DiscoveredServer reported_server(const cluster::UnlistedServer& unlisted,
                                 const DiscoveredServer& reporter);

}  // namespace discover
