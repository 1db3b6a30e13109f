// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/plan_source.h"
#include "commands/settings.h"

#include <string>
#include <vector>

// Implements `natsctl drill`, which finds applications that would fail to reconnect after a server
// restart.
namespace commands {

struct DrillOptions {
  PlanSource source;
  std::vector<std::string> exclude;
  std::string interval = "1s";
  std::string timeout = "30s";
  bool yes = false;
  bool dry_run = false;
};

// Closes one connection per application, and prints whether and how the client reconnected. Returns
// the exit code.
int run_drill(const Settings& settings, const DrillOptions& options);

}  // namespace commands
