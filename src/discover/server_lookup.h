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

// Identifies the server by the first address that answers monitoring requests. If there is none and
// `system` is a login of the system account, uses the first address that accepts it; the result
// then has no `monitor`.
std::optional<DiscoveredServer> find_server_at(const std::vector<plan::Address>& addresses,
                                               const plan::ExecutorSpec& executor,
                                               const plan::Auth& system,
                                               const base::Clock& clock);

}  // namespace discover
