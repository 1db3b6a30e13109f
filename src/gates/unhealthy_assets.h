// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "nats/monitoring.h"

#include <string>
#include <vector>

namespace gates {

// Returns the streams and consumers that make a server unhealthy: "APP/ORDERS", "APP/ORDERS/DUR".
// Empty if there are other reasons too. 2.9 reports only the first one.
std::vector<std::string> find_unhealthy_assets(const nats::Healthz& health);

// Returns whether the server is unhealthy only because of streams or consumers that were just created.
bool has_only_forming_assets(const cluster::Sample& sample);

// Returns how to repair one of them, as a sentence; empty if that depends on the cause.
std::string repair_of(const std::string& asset);

}  // namespace gates
