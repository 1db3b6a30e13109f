// SPDX-License-Identifier: Apache-2.0

// The upgrade command.
#include "upgrade/upgrade.h"

#include "cli/command.h"

#include <CLI/CLI.hpp>

namespace cli {

Command upgrade_command() {
  const auto define = [](CLI::App& app) -> Run {
    auto options = std::make_shared<upgrade::UpgradeOptions>();
    add_plan_options(app, options->files);
    app.add_flag("-y,--yes", options->yes, "Skip the confirmation; this accepts no risk");
    auto dry_run = std::make_shared<bool>(false);
    app.add_flag("--dry-run", *dry_run, "Only show what would happen, like natsctl plan");
    add_run_options(app, options->run_options);
    return [options, dry_run](const Globals& globals) {
      return *dry_run ? upgrade::show_plan(globals, options->files)
                      : upgrade::upgrade_cluster(globals, *options);
    };
  };
  return {"upgrade", "Upgrade the cluster, one node at a time", define};
}

}  // namespace cli
