// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/monitoring.h"

#include <string>
#include <vector>

// Reads which accounts, streams and consumers a /healthz response blames. No I/O.
namespace cluster {

// Returns the path of the asset in a /healthz `errors` entry; empty for a server-wide error.
std::string asset_path_of_entry(const base::Json& error);

// Returns the accounts, streams and consumers that make /healthz fail, e.g. "APP", "APP/ORDERS" or
// "APP/ORDERS/DUR". Returns an empty list if any error concerns the server as a whole. nats-server
// 2.9 reports only the first error.
std::vector<std::string> find_unhealthy_assets(const nats::Healthz& health);

}  // namespace cluster
