// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "discover/discover.h"

#include <set>
#include <string>
#include <vector>

// What discovered servers say about each other. Pure.
namespace discover {

// Sets `peer_address` of each server from the routes of the others.
void set_peer_addresses(std::vector<DiscoveredServer>& servers);

// Returns the servers that have routes to `servers` but are not among them.
std::vector<nats::RoutePeer> missing_peers(const std::vector<DiscoveredServer>& servers);

// Returns the users who run the cluster, as values of Installation::user. Only their processes may get a
// login. A process can report anything, so this relies on the kernel and on the operator. These count:
//
// - root, natsctl's own user, and the users of `members`,
// - the user who listens at an address in `named`,
// - for each host, the user of its services (Installation::is_service) and of root's servers.
//
// If none of this applies, they are the users who run the only servers of the most hosts. An address or
// a host that points to several users counts for none of them.
std::set<std::string> server_users(const std::vector<platform::Candidate>& candidates,
                                   const std::vector<DiscoveredServer>& members,
                                   const std::vector<plan::Address>& named = {});

// Returns whether a process only shares a host with a cluster: other servers know a server of its
// host, but none knows this one or is configured to connect to it. Its own claims do not count.
bool is_bystander(const DiscoveredServer& server, const std::vector<DiscoveredServer>& servers);

// Returns ErrorCode::invalid, naming the groups, unless routes, gateways or leaf node connections
// connect all servers. A member without any route is left to the checks.
base::Result<void> check_connected(const std::vector<DiscoveredServer>& servers);

}  // namespace discover
