// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "config/read_config.h"
#include "plan/plan.h"
#include "rules/facts.h"

namespace checks {

// Collects the input of the compatibility rules from monitoring data, configs and the plan. Streams
// are known only if every server with JetStream has reported all of its own.
rules::Facts version_facts(const plan::Plan& plan,
                           const cluster::Snapshot& now,
                           const config::ServerConfigs& configs);

}  // namespace checks
