// SPDX-License-Identifier: Apache-2.0

// The explain and runbook commands. Read-only.
#include "cli/command.h"
#include "commands/acceptance.h"
#include "commands/runbook.h"

#include <CLI/CLI.hpp>

namespace cli {

Command runbook_command() {
  return {"runbook",
          "Print the upgrade as a Markdown runbook for reviewers and operators",
          [](CLI::App& app) -> Run {
            auto source = std::make_shared<commands::PlanSource>();
            add_plan_options(app, *source);
            return [source](const Globals& globals) {
              return commands::show_runbook(globals, *source);
            };
          }};
}

Command explain_command() {
  return {"explain", "Explain a finding, an exit reason or an advisory", [](CLI::App& app) -> Run {
            auto id = std::make_shared<std::string>();
            app.add_option("ID", *id, "Finding ID; omit to list all IDs")->type_name("");
            return [id](const Globals& globals) { return commands::explain_finding(globals, *id); };
          }};
}

}  // namespace cli
