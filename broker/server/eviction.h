// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/account.h"
#include "broker/dispatch/worker.h"
#include "broker/server/options.h"

#include <cstdint>

// Closes connections that a new limit or config no longer allows, choosing them as nats-server
// does. Each function waits for the workers, so call it on the control thread while the workers are
// running.
namespace broker {

// Closes routes and leaf nodes whose certificate keys are no longer pinned. Clients stay connected.
void close_unpinned(Workers& workers, const Options& before, const Options& after);

// Closes random clients until `max_connections` remain. Zero means no limit.
void close_excess_clients(Workers& workers, std::int64_t max_connections);

// Closes the oldest clients of the account until `max_connections` remain.
void close_oldest_clients(Workers& workers, Account& account, std::int64_t max_connections);

// Closes the `count` most recently connected clients of the account.
void close_newest_clients(Workers& workers, Account& account, std::size_t count);

}  // namespace broker
