// SPDX-License-Identifier: Apache-2.0

// The rollback command: undoes a run of this machine, or a change of a cluster.
#include "cli/command.h"
#include "cli/optional_cluster.h"
#include "commands/roll_back_cluster.h"

#include <memory>

#include <CLI/CLI.hpp>

namespace cli {

namespace {

struct RollbackArguments {
  commands::PlanSource cluster;
  commands::ControlOptions control;
};

int roll_back(Globals globals, RollbackArguments arguments) {
  const auto& cluster = arguments.cluster;
  if (names_run(globals, cluster)) {
    arguments.control.run = cluster.locations.front();
  } else if (names_cluster(globals, cluster)) {
    return commands::roll_back_cluster(globals, cluster, arguments.control);
  }
  if (arguments.control.change > 0) {
    return fail(globals.output,
                run::Reason::usage_error,
                "--change needs a cluster, as in: natsctl rollback plan.yaml --change NUMBER");
  }
  if (cluster.names_release()) {
    return fail(globals.output,
                run::Reason::usage_error,
                "--to, --binary and --image need a cluster, as in: natsctl rollback plan.yaml --to "
                "VERSION");
  }
  globals.cluster_arguments.clear();
  return commands::send_or_execute(globals, arguments.control, run::ControlRequest::rollback);
}

}  // namespace

Command rollback_command() {
  return {
      "rollback", "Roll back an upgrade or a config reload", [](CLI::App& app) -> Run {
        auto arguments = std::make_shared<RollbackArguments>();
        auto& control = arguments->control;
        add_cluster_options(app, arguments->cluster);
        app.get_option("CLUSTER")->description(
            "Plan file or URL, or a run ID; default: this machine's latest run");
        add_release_options(app, arguments->cluster);
        app.get_option("--to")->description("Version to go back to; default: the previous one");
        app.add_option("--change",
                       control.change,
                       "Change to undo, as numbered by natsctl runs CLUSTER; default: the last one")
            ->type_name("NUMBER")
            ->check(CLI::PositiveNumber.description(""))
            ->excludes("--to");
        add_take_over_option(app, control.run_options);
        app.add_flag("-y,--yes", control.yes, "Skip the confirmation; does not accept any risks");
        app.add_flag(
            "--dry-run", control.dry_run, "Check and preview the rollback without running it");
        return [arguments](const Globals& globals) { return roll_back(globals, *arguments); };
      }};
}

}  // namespace cli
