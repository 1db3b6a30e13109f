// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/execute_run.h"
#include "upgrade/review.h"

namespace upgrade {

struct UpgradeOptions {
  PlanFiles files;
  bool yes = false;  // skips the confirmation, and so accepts no risk
  RunOptions run_options;
};

// `natsctl upgrade`: checks the cluster, shows the steps and the findings, asks for confirmation,
// and executes the steps. Confirming accepts the risks that were shown, for the subjects that were
// shown. Returns the exit code.
int upgrade_cluster(const Settings& settings, const UpgradeOptions& options);

}  // namespace upgrade
