// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/execute_run.h"
#include "upgrade/rehearsal_offer.h"
#include "upgrade/review.h"

namespace upgrade {

struct UpgradeOptions {
  PlanSource source;
  bool yes = false;  // skips the confirmation, and so accepts no risk
  RunOptions run_options;
  Rehearse rehearse = nullptr;  // null: the command has no rehearsal
  bool must_rehearse = false;   // --rehearse
  bool edits_configs = false;   // --edit
};

struct UpgradeResult {
  int exit_code = run::kSuccess;
  std::string planned_version = {};
  // Set if the run has paused because the maintenance of a host installed a different version.
  std::string installed_version = {};
};

// `natsctl upgrade`: checks the cluster, shows the steps and the findings, asks for confirmation,
// and executes the steps. Confirming accepts the risks that were shown, for the subjects that were
// shown, on the whole path.
UpgradeResult upgrade_cluster(const Settings& settings, const UpgradeOptions& options);

// Returns whether the run has succeeded as a hop of a path, and no later run has changed its servers.
bool has_next_hop(const Settings& settings, const run::RunState& state);

// Executes the hops that follow a run, if it has any, as confirmed for that run. They are checked
// again, and a new risk stops them. Returns the exit code.
int follow_path(const Settings& settings, RunSummary last, RunOptions options);

}  // namespace upgrade
