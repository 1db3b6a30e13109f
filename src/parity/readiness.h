// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/units.h"
#include "parity/test_cluster.h"

// Waits for a test cluster that has just been started. An error says what is missing.
namespace parity {

// Waits until every server accepts clients, and passes messages to the others.
base::Result<void> wait_for_routes(const TestCluster& cluster, base::nanoseconds timeout);

// Waits until streams can be placed on every server. The meta leader, which validates requests, then
// runs the target if any server does.
base::Result<void> wait_for_jetstream(const TestCluster& cluster, base::nanoseconds timeout);

}  // namespace parity
