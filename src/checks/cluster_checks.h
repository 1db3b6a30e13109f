// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"

// The checks of the servers as a cluster, and of their clients.
namespace checks {

extern const findings::Kind kUnlistedServers;
extern const findings::Kind kTunnelFailed;

// Checks that each node is the server that the plan describes, and that the servers are healthy and
// form a full mesh with room for each other's clients.
findings::Findings check_cluster(const Input& input);

// Checks that the host, container or Pod that natsctl would restart has the server that it watches (I2).
findings::Findings check_executors(const Input& input);

// Checks that the plan lists or excludes every server of its clusters. Sends requests to unlisted
// servers.
findings::Findings check_members(const Input& input);

// Checks each login of the plan on every server, and that `system_auth` reaches the system account.
findings::Findings check_logins(const Input& input);

// Notes how each node is monitored, and whether natsctl will have access to the system account.
findings::Findings check_monitoring(const Input& input);

// Notes the messages that do not reach their subscribers on other servers. Sends requests to every
// member.
findings::Findings check_interest(const Input& input);

// Notes how the connected clients will get through a restart. Sends requests to every member.
findings::Findings check_clients(const Input& input);

// Checks that an auth callout service stays connected during each restart. Sends a request to every
// server.
findings::Findings check_auth_callouts(const Input& input);

}  // namespace checks
