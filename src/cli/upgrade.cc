// SPDX-License-Identifier: Apache-2.0

// The upgrade and restart commands.
#include "upgrade/upgrade.h"

#include "cli/command.h"

#include <CLI/CLI.hpp>

namespace cli {

namespace {

Run define_upgrade(CLI::App& app, bool keeps_release) {
  auto options = std::make_shared<upgrade::UpgradeOptions>();
  if (keeps_release) {
    options->source.playbook = "restart";
    add_cluster_options(app, options->source);
  } else {
    add_plan_options(app, options->source);
  }
  app.add_flag("-y,--yes", options->yes, "Skip the confirmation; this accepts no risk");
  auto dry_run = std::make_shared<bool>(false);
  app.add_flag("--dry-run", *dry_run, "Only show what would happen, like natsctl plan");
  add_run_options(app, options->run_options);
  return [options, dry_run](const Globals& globals) {
    const auto& source = options->source;
    if (source.playbook.empty() && !source.is_file() && !source.names_release()) {
      print_error(
          "no release given; name it with --to, or pass a plan file, for example:\n"
          "  natsctl upgrade --to latest http://127.0.0.1:8222");
      return run::kUsageError;
    }
    return *dry_run ? upgrade::show_plan(globals, source)
                    : upgrade::upgrade_cluster(globals, *options);
  };
}

}  // namespace

Command upgrade_command() {
  return {"upgrade", "Upgrade the cluster, one node at a time", [](CLI::App& app) {
            return define_upgrade(app, false);
          }};
}

Command restart_command() {
  return {"restart", "Restart the servers, one at a time", [](CLI::App& app) {
            return define_upgrade(app, true);
          }};
}

}  // namespace cli
