// SPDX-License-Identifier: Apache-2.0

// The check, explain and runbook commands. Read-only.
#include "cli/command.h"
#include "commands/acceptance.h"
#include "commands/check.h"
#include "commands/runbook.h"

#include <CLI/CLI.hpp>

namespace cli {

namespace {

using PlanFunction = int (*)(const Globals&, const commands::PlanSource&);

Command command_for_plan(std::string name, std::string summary, PlanFunction function) {
  return {std::move(name), std::move(summary), [function](CLI::App& app) -> Run {
            auto source = std::make_shared<commands::PlanSource>();
            add_plan_options(app, *source);
            if (function != commands::show_runbook) add_maintenance_options(app, *source);
            return
                [function, source](const Globals& globals) { return function(globals, *source); };
          }};
}

}  // namespace

Command check_command() {
  return command_for_plan("check",
                          "Check whether the cluster can be upgraded, and to which version",
                          commands::check_plan);
}

Command runbook_command() {
  return command_for_plan("runbook",
                          "Print the upgrade as a Markdown runbook for reviewers and operators",
                          commands::show_runbook);
}

Command explain_command() {
  return {"explain", "Explain a finding, an exit reason or an advisory", [](CLI::App& app) -> Run {
            auto id = std::make_shared<std::string>();
            app.add_option("ID", *id, "Finding ID; omit to list all IDs")->type_name("");
            return [id](const Globals& globals) { return commands::explain_finding(globals, *id); };
          }};
}

}  // namespace cli
