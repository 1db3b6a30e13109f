// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/plan_source.h"
#include "commands/settings.h"

#include <string>

// Commands that move client connections between servers without stopping any server. Each function
// prints its own errors and returns the exit code.
namespace commands {

int drain_node(const Settings& settings, const PlanSource& source, const std::string& node);
int rebalance_clients(const Settings& settings, const PlanSource& source);

}  // namespace commands
