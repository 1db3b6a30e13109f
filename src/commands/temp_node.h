// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/execute_run.h"
#include "commands/plan_source.h"
#include "commands/settings.h"
#include "plan/plan.h"
#include "playbook/step.h"

#include <string>
#include <vector>

// Manages the temporary node outside of an upgrade.
namespace commands {

struct TempNodeOptions {
  PlanSource source;
  RunOptions run_options;
  bool access_only = false;  // the node accepts only natsctl's connections
};

// Adds or removes the temporary node in a separate run. After adding it, prints its address, role
// and lifetime, and the command that removes it. Returns the exit code.
int change_temp_node(const Settings& settings, const TempNodeOptions& options, bool add);

// Returns `steps`, preceded by a step that adds a temporary node and followed by a step that
// removes it. The node gives natsctl access to the system account. The plan must define a temporary
// node.
playbook::Steps with_access_node(const plan::Plan& plan, const std::vector<playbook::Step>& steps);

}  // namespace commands
