// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/execute_run.h"
#include "commands/rehearsal_offer.h"
#include "commands/review.h"

namespace commands {

struct UpgradeOptions {
  PlanSource source;
  bool yes = false;  // skips the confirmation prompt; does not accept any risks
  RunOptions run_options;
  Rehearse rehearse = nullptr;  // null if the command does not support rehearsals
  bool must_rehearse = false;   // --rehearse: a rehearsal must pass first
  bool edits_configs = false;   // --edit: open the configs in an editor first
};

struct UpgradeResult {
  int exit_code = run::kSuccess;
  std::string planned_version = {};
  // The version that a host maintenance command unexpectedly installed, causing the run to pause.
  // Empty otherwise.
  std::string installed_version = {};
};

// Implements `natsctl upgrade`: checks the cluster, shows the steps and findings, asks for
// confirmation, and executes the steps. By confirming, the operator accepts each displayed risk,
// but only for the servers or streams listed with it. The acceptance lasts until the target version
// is reached.
UpgradeResult upgrade_cluster(const Settings& settings, const UpgradeOptions& options);

}  // namespace commands
