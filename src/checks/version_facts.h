// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/preflight.h"
#include "rules/facts.h"

#include <string>
#include <vector>

namespace checks {

// Collects the input of the compatibility rules from monitoring data, configs and the plan. Streams
// are known only if every server with JetStream has reported all of its own.
rules::Facts version_facts(const plan::Plan& plan,
                           const cluster::Snapshot& now,
                           const config::ServerConfigs& configs);

// Tests each node's config file with the binary that it runs, if its release is not the plan's:
// that binary is started again if the new one fails. Adds a finding to `unknown` for each node
// where the test could not run.
void test_running_binaries(rules::Facts& facts,
                           const plan::Plan& plan,
                           Executors& executors,
                           std::vector<Finding>& unknown);

}  // namespace checks
