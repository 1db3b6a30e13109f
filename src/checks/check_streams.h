// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/preflight.h"

namespace checks {

struct StreamChecks {
  std::vector<Finding> findings;
  // The plan for all other checks. It accepts the outage of what is kept online, because that will
  // not happen. Gates use the real plan.
  plan::Plan plan;
};

// Reports what the steps keep online, back up and verify, and what they cannot. Sends requests to the JetStream API,
// unless `poller` is nullptr: then access to all accounts is assumed.
StreamChecks check_streams(const plan::Plan& plan,
                           const playbook::Steps& steps,
                           const cluster::Snapshot& now,
                           const cluster::Poller* poller);

}  // namespace checks
