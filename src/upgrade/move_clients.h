// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/plan_source.h"
#include "upgrade/settings.h"

#include <string>

// Moves clients without stopping a server. The functions print their errors and return the exit code.
namespace upgrade {

struct MoveOptions {
  std::string node;
  PlanSource source;
  double max_over_mean = 1.2;
};

int drain_node(const Settings& settings, const MoveOptions& options);
int rebalance_clients(const Settings& settings, const MoveOptions& options);

}  // namespace upgrade
