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

// Returns the servers that have routes to `servers` but are not among them.
std::vector<nats::RoutePeer> missing_peers(const std::vector<DiscoveredServer>& servers);

// Returns the OS users (Installation::user) that are trusted to run the cluster. natsctl only sends
// credentials to their processes. A process can report anything, so trust is based solely on
// information from the kernel and the operator. The trusted users are:
//
// - root, the user running natsctl, and the users running `members`;
// - the owner of a process listening on an address in `named`;
// - on each host, the user running the services (Installation::is_service) and root-owned servers.
//
// Without such evidence, this picks the users that are the sole server owner on the most hosts. An
// address or host that maps to several users is ignored.
std::set<std::string> server_users(const std::vector<platform::Candidate>& candidates,
                                   const std::vector<DiscoveredServer>& members,
                                   const std::vector<plan::Address>& named = {});

// Returns whether `server` merely shares a host with the cluster: another server on that host is a
// confirmed member, but no peer is connected to `server` or configured to connect to it. The
// server's own claims are ignored.
bool is_bystander(const DiscoveredServer& server, const std::vector<DiscoveredServer>& servers);

// Verifies that all servers are connected by routes, gateways or leaf node connections. Otherwise
// returns ErrorCode::invalid and lists the disconnected groups. A member that has lost all its
// routes is tolerated here and reported by the preflight checks.
base::Result<void> check_connected(const std::vector<DiscoveredServer>& servers);

}  // namespace discover
