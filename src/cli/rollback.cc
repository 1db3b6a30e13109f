// SPDX-License-Identifier: Apache-2.0

// The rollback command: undoes a run of this machine, or the last change of a cluster.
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

// A word that matches no run, and looks like neither a file nor an address, is a mistyped run ID.
bool is_run_argument(const Globals& globals, const commands::PlanSource& source) {
  if (source.locations.size() != 1 || !platform::is_empty(source.search)) return false;
  const auto& word = source.locations.front();
  std::error_code failure;
  if (source.is_pipe() || run::fs::is_regular_file(word, failure)) return false;
  const auto run = globals.store().find(word);
  return run || run.error().code != base::ErrorCode::not_found ||
         word.find_first_of("./:") == std::string::npos;
}

int roll_back(Globals globals, RollbackArguments arguments) {
  const auto& cluster = arguments.cluster;
  if (is_run_argument(globals, cluster)) {
    arguments.control.run = cluster.locations.front();
  } else if (names_cluster(globals, cluster)) {
    return commands::roll_back_cluster(globals, cluster, arguments.control);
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
  return {"rollback", "Roll back an upgrade or a config reload", [](CLI::App& app) -> Run {
            auto arguments = std::make_shared<RollbackArguments>();
            auto& control = arguments->control;
            add_cluster_options(app, arguments->cluster);
            app.get_option("CLUSTER")->description(
                "Plan file or URL, or a run ID; default: this machine's latest run");
            add_release_options(app, arguments->cluster);
            app.get_option("--to")->description("Version to go back to; default: the previous one");
            add_take_over_option(app, control.run_options);
            app.add_flag(
                "-y,--yes", control.yes, "Skip the confirmation; does not accept any risks");
            app.add_flag(
                "--dry-run", control.dry_run, "Check and preview the rollback without running it");
            return [arguments](const Globals& globals) { return roll_back(globals, *arguments); };
          }};
}

}  // namespace cli
