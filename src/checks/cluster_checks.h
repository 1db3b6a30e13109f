// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"

// Preflight checks for cluster health, membership and clients.
namespace checks {

extern const findings::Kind kUnlistedServers;
extern const findings::Kind kMetaGroupBroken;
extern const findings::Kind kTunnelFailed;
extern const findings::Kind kWrongServer;

// Checks that each server matches its entry in the plan, is healthy, and has a route to every peer,
// and that the peers have enough spare connections to take over its clients.
findings::Findings check_cluster(const Input& input);

// Checks that the host, container or Pod to be restarted runs the same server that natsctl is
// monitoring (invariant I2).
findings::Findings check_executors(const Input& input);

// Checks that every server in the plan's clusters is either listed or explicitly excluded in the
// plan. Sends requests to any unlisted servers.
findings::Findings check_members(const Input& input);

// Checks that every server accepts the plan's credentials, and that `system_auth` grants access to
// the system account.
findings::Findings check_credentials(const Input& input);

// Reports a note if natsctl will not have access to the system account.
findings::Findings check_monitoring(const Input& input);

// Reports subscriptions that have not propagated to other servers and therefore miss messages.
// Queries every server.
findings::Findings check_interest(const Input& input);

// Reports clients that may have trouble reconnecting during a restart. Queries every server.
findings::Findings check_clients(const Input& input);

// Checks that an auth callout service stays connected during each restart. Sends a request to every
// server.
findings::Findings check_auth_callouts(const Input& input);

// Returns whether a member is silent, starting or out of service, or has no route. check_cluster()
// reports that as an error, so the checks that would only find its symptoms are skipped.
bool has_outage(const Input& input);

// Reports what is interrupted or lost when a faulty server restarts, and checks the version that it
// starts with.
findings::Findings check_recovery_restart(const Input& input);

}  // namespace checks
