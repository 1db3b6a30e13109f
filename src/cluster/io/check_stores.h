// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/poller.h"
#include "plan/plan.h"

#include <string>

// Sends the requests for cluster/store_check.h, and keeps the results in the poller's RemovalLog.
// Neither function changes anything, or takes more than a few seconds. They skip a stream that
// natsctl cannot access, which then does not count as compared.
namespace cluster {

// Call before the node's server stops. Reads a sample of each stream that has its only copy there,
// and whose settings could explain more removals than really occur.
void sample_stores(const plan::Plan& plan, const Poller& poller, const std::string& node);

// Call before each comparison with NodeBaseline::at_stop. Asks the restarted servers about the
// streams that have removed messages since then, once for each stream.
void check_stores(const plan::Plan& plan, const Poller& poller, const Baseline& before);

}  // namespace cluster
