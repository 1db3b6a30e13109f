// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/plan_source.h"
#include "commands/settings.h"

#include <string>

// Prints the server status table, once or continuously.
namespace commands {

struct StatusOptions {
  PlanSource source;
  bool watch = false;
  std::string interval = "1s";
};

// Implements `natsctl status`. The returned exit code indicates whether all nodes are healthy.
int show_status(const Settings& settings, const StatusOptions& options);

}  // namespace commands
