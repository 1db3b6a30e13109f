// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/execute_run.h"
#include "upgrade/rehearsal_offer.h"
#include "upgrade/review.h"

namespace upgrade {

struct UpgradeOptions {
  PlanSource source;
  bool yes = false;  // skips the confirmation, and so accepts no risk
  // If the maintenance of a host installs another release, the run goes on as an upgrade to it.
  bool follows_new_release = false;
  RunOptions run_options;
  Rehearse rehearse = nullptr;  // null: the command has no rehearsal
  bool must_rehearse = false;   // --rehearse
  bool edits_configs = false;   // --edit
};

// `natsctl upgrade`: checks the cluster, shows the steps and the findings, asks for confirmation,
// and executes the steps. Confirming accepts the risks that were shown, for the subjects that were
// shown, on the whole path. Returns the exit code.
int upgrade_cluster(const Settings& settings, const UpgradeOptions& options);

// Returns whether the run has succeeded as a hop of a path, and no later run has changed its servers.
bool has_next_hop(const Settings& settings, const run::RunState& state);

// Executes the hops that follow a run, if it has any, as confirmed for that run. They are checked
// again, and a new risk stops them. Returns the exit code.
int follow_path(const Settings& settings, RunSummary last, RunOptions options);

}  // namespace upgrade
