// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "cluster/sample.h"
#include "discover/discover.h"

#include <optional>
#include <vector>

// Identifies the NATS server behind addresses whose purpose is unknown.
namespace discover {

// Takes one sample from a monitoring address. `executor` is the access to its host.
cluster::Sample sample_once(const plan::Address& monitor,
                            const plan::ExecutorSpec& executor,
                            const base::Clock& clock);

// Reads the config file that a server's command line names, and applies its arguments. `listens` is any
// address of the server.
base::Result<config::ServerConfig> read_config(const platform::Installation& installation,
                                               const plan::Address& listens);

// Identifies the server by the first address that answers monitoring requests. If there is none and
// `system` is a login of the system account, uses the first address that accepts it; the result
// then has no `monitor`. Sends nothing to the ports that the server's config assigns to another
// protocol, because the server would log an error.
std::optional<DiscoveredServer> find_server_at(const std::vector<plan::Address>& addresses,
                                               const platform::Installation& installation,
                                               const plan::Auth& system,
                                               const base::Clock& clock);

}  // namespace discover
