// SPDX-License-Identifier: Apache-2.0

// The check, explain, plan and runbook commands. Read-only.
#include "actions/action_table.h"
#include "base/text.h"
#include "cli/command.h"
#include "gates/conditions.h"
#include "platform/runbook.h"
#include "playbook/runbook.h"
#include "upgrade/acceptance.h"

#include <algorithm>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace cli {

namespace {

int show_runbook(const Globals& globals, const upgrade::PlanFiles& options) {
  const auto session = Session::open(globals, options.plan);
  const auto playbook =
      session ? upgrade::load_playbook(session->plan, options.playbook) : std::nullopt;
  if (!playbook) return run::kUsageError;
  const auto manual_commands = [](const plan::Plan& plan, const playbook::Step& step) {
    const auto* action = actions::find_action(step.action);
    return action != nullptr ? action->manual_commands(plan, step) : std::vector<std::string>();
  };
  const auto preview = playbook::make_preview(session->plan, *playbook, session->view());
  if (!session->complete_releases()) return run::kRefused;
  auto plan = session->plan;
  for (auto& node : plan.nodes)
    platform::add_launcher(node, *session->executors.at(node.name));
  if (const int exit_code = output::fail_if_interrupted(globals.output)) return exit_code;
  print(playbook::to_runbook(plan, *playbook, preview, gates::condition_words(), manual_commands));
  return run::kSuccess;
}

using PlanFunction = int (*)(const Globals&, const upgrade::PlanFiles&);

Command command_for_plan(std::string name, std::string summary, PlanFunction function) {
  return {std::move(name), std::move(summary), [function](CLI::App& app) -> Run {
            auto files = std::make_shared<upgrade::PlanFiles>();
            add_plan_options(app, *files);
            return [function, files](const Globals& globals) { return function(globals, *files); };
          }};
}

}  // namespace

Command check_command() {
  return command_for_plan("check", "Run all preflight checks", upgrade::check_plan);
}

Command plan_command() {
  return command_for_plan("plan",
                          "Preview the steps of an upgrade, their duration and the findings",
                          upgrade::show_plan);
}

Command runbook_command() {
  return command_for_plan(
      "runbook", "Print the steps as Markdown, for manual execution", show_runbook);
}

Command explain_command() {
  return {"explain", "Explain a finding", [](CLI::App& app) -> Run {
            auto id = std::make_shared<std::string>();
            app.add_option("ID", *id, "ID of the finding; without it, all IDs are listed")
                ->type_name("");
            return [id](const Globals& globals) { return upgrade::explain_finding(globals, *id); };
          }};
}

}  // namespace cli
