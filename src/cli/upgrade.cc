// SPDX-License-Identifier: Apache-2.0

// The upgrade command: shows the steps, requests confirmation and executes them.
#include "base/text.h"
#include "cli/execute_run.h"
#include "playbook/compiler.h"
#include "playbook/render.h"

#include <algorithm>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace cli {

namespace {

struct UpgradeOptions {
  std::string plan;
  std::string playbook;
  bool yes = false;
  bool dry_run = false;
  RunOptions run_options;
};

bool changes_anything(const playbook::Steps& steps) {
  return std::any_of(steps.list.begin(), steps.list.end(), [](const playbook::Step& step) {
    return step.type().changes();
  });
}

// Returns the success message of the run.
std::string success_message(const plan::Plan& plan) {
  auto text = "every node runs " + plan.release.version;
  if (plan.excluded_servers.empty()) return text;
  return fmt::format("{}; excluded by the plan: {}", text, base::join(plan.excluded_servers, ", "));
}

int upgrade(const Globals& globals, const UpgradeOptions& options) {
  if (!options.run_options.deadline.empty() &&
      !duration_option("--deadline", options.run_options.deadline))
    return run::kUsageError;
  const auto session = Session::open(globals, options.plan);
  const auto playbook = session ? load_playbook(session->plan, options.playbook) : std::nullopt;
  if (!playbook) return run::kUsageError;
  const auto preview = playbook::make_preview(session->plan, *playbook, session->view());
  if (globals.output == report::Output::text || options.dry_run) {
    const auto text = globals.output == report::Output::text
                          ? playbook::to_text(session->plan, preview)
                          : playbook::to_json(session->plan, preview).dump_pretty() + "\n";
    print(text);
  }
  if (options.dry_run) return run::kSuccess;
  if (!options.yes && changes_anything(preview.steps)) {
    if (const int exit_code = ask_to_confirm("Execute these steps?")) return exit_code;
  }
  if (!session->complete_releases()) return run::kPreflightFailed;
  const NewRun new_run{.steps = preview.steps,
                       .forecast = preview.chosen,
                       .playbook = playbook->name,
                       .command = "upgrade",
                       .verified = success_message(session->plan)};
  return execute_run(*session, new_run, options.run_options).exit_code;
}

}  // namespace

Command upgrade_command() {
  return {
      "upgrade", "Upgrade the cluster, one node at a time", [](CLI::App& app) -> Run {
        auto options = std::make_shared<UpgradeOptions>();
        app.add_option("PLAN", options->plan, "Path of the plan file")->required()->type_name("");
        app.add_option("--playbook",
                       options->playbook,
                       "Name of a built-in playbook, or path of a playbook file")
            ->type_name("NAME");
        app.add_flag("-y,--yes", options->yes, "Skip the confirmation");
        app.add_flag("--dry-run",
                     options->dry_run,
                     "Print the steps without executing them, like natsctl plan");
        app.add_option("--deadline",
                       options->run_options.deadline,
                       "Pause the run after this duration, for example 30m")
            ->type_name("DURATION");
        app.add_option("--report", options->run_options.html, "Additional file for the HTML report")
            ->type_name("FILE");
        add_take_over_option(app, options->run_options);
        return [options](const Globals& globals) { return upgrade(globals, *options); };
      }};
}

}  // namespace cli
