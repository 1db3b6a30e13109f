// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/execute_run.h"
#include "upgrade/rehearsal_offer.h"
#include "upgrade/review.h"

namespace upgrade {

struct UpgradeOptions {
  PlanSource source;
  bool yes = false;  // skips the confirmation prompt; does not accept any risks
  RunOptions run_options;
  Rehearse rehearse = nullptr;  // null if the command does not support rehearsals
  bool must_rehearse = false;   // --rehearse
  bool edits_configs = false;   // --edit
};

struct UpgradeResult {
  int exit_code = run::kSuccess;
  std::string planned_version = {};
  // Set if the run paused because host maintenance installed a different version.
  std::string installed_version = {};
};

// Implements `natsctl upgrade`: checks the cluster, shows the steps and findings, asks for
// confirmation, and executes the steps. Confirming accepts the displayed risks, for the displayed
// subjects only, for all hops.
UpgradeResult upgrade_cluster(const Settings& settings, const UpgradeOptions& options);

// Returns whether the run completed an intermediate hop of an upgrade, and no later run has changed
// its servers.
bool has_next_hop(const Settings& settings, const run::RunState& state);

// Executes any hops that remain after a run, without prompting again. Each hop is checked first,
// and a new risk stops the upgrade. Returns the exit code.
int follow_path(const Settings& settings, RunSummary last, RunOptions options);

}  // namespace upgrade
