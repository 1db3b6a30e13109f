// SPDX-License-Identifier: Apache-2.0

// The resume, pause and abort commands: control an existing run.
#include "cli/command.h"
#include "cli/optional_cluster.h"
#include "commands/control_cluster.h"

#include <memory>

#include <CLI/CLI.hpp>

namespace cli {

namespace {

struct ControlArguments {
  commands::PlanSource cluster;
  commands::ControlOptions control;
};

std::shared_ptr<ControlArguments> add_run_or_cluster(CLI::App& app) {
  auto arguments = std::make_shared<ControlArguments>();
  add_cluster_options(app, arguments->cluster);
  app.get_option("CLUSTER")->description(
      "Plan file or URL, or a run ID; default: this machine's latest run");
  return arguments;
}

void add_takeover_confirmation(CLI::App& app, commands::ControlOptions& options) {
  app.add_flag(
      "-y,--yes", options.yes, "Take over the run of another machine without a confirmation");
}

// Returns false if the command line names a cluster.
bool select_run(Globals& globals, ControlArguments& arguments) {
  if (names_run(globals, arguments.cluster)) {
    arguments.control.run = arguments.cluster.locations.front();
  } else if (names_cluster(globals, arguments.cluster)) {
    return false;
  }
  globals.cluster_arguments.clear();
  return true;
}

Command control_command(const std::string& name,
                        const std::string& summary,
                        run::ControlRequest request) {
  return {name, summary, [request](CLI::App& app) -> Run {
            auto arguments = add_run_or_cluster(app);
            if (request != run::ControlRequest::pause) {
              add_take_over_option(app, arguments->control.run_options);
              add_takeover_confirmation(app, arguments->control);
            }
            return [arguments, request](Globals globals) {
              const auto& [cluster, control] = *arguments;
              return select_run(globals, *arguments)
                         ? commands::send_or_execute(globals, control, request)
                         : commands::stop_cluster_run(globals, cluster, control, request);
            };
          }};
}

}  // namespace

Command resume_command() {
  return {"resume",
          "Resume a paused or interrupted run, or approve a waiting run",
          [](CLI::App& app) -> Run {
            auto arguments = add_run_or_cluster(app);
            add_run_options(app, arguments->control.run_options);
            add_takeover_confirmation(app, arguments->control);
            return [arguments](Globals globals) {
              const auto& [cluster, control] = *arguments;
              return select_run(globals, *arguments)
                         ? commands::resume_run(globals, control)
                         : commands::resume_cluster(globals, cluster, control);
            };
          }};
}

Command pause_command() {
  return control_command("pause",
                         "Pause a run before the next node; works from any terminal",
                         run::ControlRequest::pause);
}

Command abort_command() {
  return control_command("abort",
                         "Abort a run before the next node and remove the temporary node; healthy "
                         "nodes keep their current version",
                         run::ControlRequest::abort);
}

}  // namespace cli
