// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "discover/discover.h"

#include <set>
#include <string>
#include <vector>

// Determines cluster membership from what the discovered servers report about each other. No I/O.
namespace discover {

// Sets each server's `peer_address` from the routes that the other servers report.
void set_peer_addresses(std::vector<DiscoveredServer>& servers);

// Returns the route peers reported by `servers` that are not themselves in that list.
std::vector<nats::RoutePeer> missing_peers(const std::vector<DiscoveredServer>& servers);

// Returns the configured routes that certainly lead to none of `servers`, as when a server has stopped.
// A route with a host name counts only if no server has its port.
std::vector<plan::Address> vacant_routes(const std::vector<const DiscoveredServer*>& servers);

// Returns the OS users (Installation::user) that are trusted to run the cluster. natsctl only sends
// credentials to their processes. A process can lie about itself, so trust is based solely on
// information from the kernel and the operator. The trusted users are:
//
// - root, the user running natsctl, and the users running `members`;
// - the owner of a process listening on an address in `named`;
// - the owner of the servers that run as services (Installation::is_service) on a host.
//
// If these rules match no server, each host whose servers all belong to one user counts as a vote
// for that user, and the users with the most votes are trusted. An address or host that maps to
// several users is ignored.
std::set<std::string> server_users(const std::vector<platform::Candidate>& candidates,
                                   const std::vector<DiscoveredServer>& members,
                                   const std::vector<plan::Address>& named = {});

// Returns whether `server` is an unrelated server that happens to share a host with a confirmed
// cluster member. A server is unrelated if no peer is connected to it or configured to connect to
// it, even if it claims to be a member.
bool is_unrelated(const DiscoveredServer& server, const std::vector<DiscoveredServer>& servers);

// Verifies that all servers are connected by routes, gateways or leaf node connections. Otherwise
// returns ErrorCode::invalid and lists the disconnected groups. A member that has lost all its
// routes is tolerated here and reported by the preflight checks.
base::Result<void> check_connected(const std::vector<DiscoveredServer>& servers);

}  // namespace discover
