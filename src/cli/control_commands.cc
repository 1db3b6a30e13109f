// SPDX-License-Identifier: Apache-2.0

// The resume, pause and abort commands: control an existing run.
#include "cli/command.h"
#include "commands/control.h"

#include <memory>

#include <CLI/CLI.hpp>

namespace cli {

namespace {

std::shared_ptr<commands::ControlOptions> add_run_argument(CLI::App& app) {
  auto options = std::make_shared<commands::ControlOptions>();
  app.add_option("RUN", options->run, "Run ID or a unique part of it; default: the latest run")
      ->type_name("");
  return options;
}

Command control_command(const std::string& name,
                        const std::string& summary,
                        run::ControlRequest request) {
  return {name, summary, [request](CLI::App& app) -> Run {
            auto options = add_run_argument(app);
            if (request != run::ControlRequest::pause)
              add_take_over_option(app, options->run_options);
            return [options, request](const Globals& globals) {
              return commands::send_or_execute(globals, *options, request);
            };
          }};
}

}  // namespace

Command resume_command() {
  return {"resume",
          "Resume a paused or interrupted run, or approve a waiting run",
          [](CLI::App& app) -> Run {
            auto options = add_run_argument(app);
            add_run_options(app, options->run_options);
            return [options](const Globals& globals) {
              return commands::resume_run(globals, *options);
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
