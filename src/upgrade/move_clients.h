// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/plan_source.h"
#include "upgrade/settings.h"

#include <string>

// Commands that move client connections between servers without stopping any server. Each function
// prints its own errors and returns the exit code.
namespace upgrade {

struct MoveOptions {
  std::string node;
  PlanSource source;
  double max_over_mean = 1.2;
};

int drain_node(const Settings& settings, const MoveOptions& options);
int rebalance_clients(const Settings& settings, const MoveOptions& options);

}  // namespace upgrade
