// SPDX-License-Identifier: Apache-2.0

// The check, plan and runbook commands. Read-only.
#include "actions/action_table.h"
#include "base/text.h"
#include "cli/checks.h"
#include "gates/conditions.h"
#include "playbook/render.h"
#include "playbook/runbook.h"

#include <algorithm>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <unistd.h>

namespace cli {

namespace {

struct PlanOptions {
  std::string plan;
  std::string playbook;
  std::string format = "text";
};

std::shared_ptr<PlanOptions> plan_options(CLI::App& app, bool with_playbook) {
  auto options = std::make_shared<PlanOptions>();
  app.add_option("PLAN", options->plan, "Path of the plan file")->required()->type_name("");
  if (with_playbook) {
    app.add_option("--playbook",
                   options->playbook,
                   "Name of a built-in playbook, or path of a playbook file")
        ->type_name("NAME");
  }
  return options;
}

int check(const Globals& globals, const PlanOptions& options) {
  const auto session = Session::open(globals, options.plan);
  const auto playbook =
      session ? upgrade::load_playbook(session->plan, options.playbook) : std::nullopt;
  if (!playbook) return run::kUsageError;
  return report_checks(globals, run_checks(*session, *playbook), session->plan.policy.accept);
}

int show_plan(const Globals& globals, const PlanOptions& options) {
  const auto session = Session::open(globals, options.plan);
  const auto playbook =
      session ? upgrade::load_playbook(session->plan, options.playbook) : std::nullopt;
  if (!playbook) return run::kUsageError;
  const auto preview = playbook::make_preview(session->plan, *playbook, session->view());
  const bool json = options.format == "json" ||
                    (options.format == "text" && globals.output != output::Output::text);
  std::string text;
  if (json) {
    text = playbook::to_json(session->plan, preview).dump_pretty() + "\n";
  } else if (options.format == "markdown") {
    text = playbook::to_markdown(session->plan, preview);
  } else if (options.format == "dot") {
    text = playbook::to_dot(session->plan, preview);
  } else {
    text = playbook::to_text(session->plan, preview);
  }
  print(text);
  return run::kSuccess;
}

int show_runbook(const Globals& globals, const PlanOptions& options) {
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
  for (auto& node : plan.nodes) {
    auto& spec = node.executor;
    if (spec.runs_image() || !spec.service.empty() || !spec.start.empty()) continue;
    const auto context = session->executors.at(node.name)->context();
    if (!context) continue;  // reported by the cluster check
    const auto remote_user = spec.sudo ? "" : context->attribute("user");
    const auto user = spec.is_remote() ? remote_user : std::to_string(::geteuid());
    spec.launcher = platform::manual_launch_command(*context, spec.dir / "environ", user);
    if (const auto file = context->output_file(1)) spec.log = file->path;
  }
  print(playbook::to_runbook(plan, *playbook, preview, gates::condition_words(), manual_commands));
  return run::kSuccess;
}

}  // namespace

Command check_command() {
  return {"check", "Run all preflight checks", [](CLI::App& app) -> Run {
            auto options = plan_options(app, true);
            return [options](const Globals& globals) { return check(globals, *options); };
          }};
}

Command plan_command() {
  return {"plan",
          "Preview the steps of an upgrade, their duration and the clients per server",
          [](CLI::App& app) -> Run {
            auto options = plan_options(app, true);
            app.add_option(
                   "-o,--format", options->format, "Output format: text, json, markdown or dot")
                ->check(one_of({"text", "json", "markdown", "dot"}))
                ->type_name("FORMAT");
            return [options](const Globals& globals) { return show_plan(globals, *options); };
          }};
}

Command runbook_command() {
  return {"runbook", "Print the steps as Markdown, for manual execution", [](CLI::App& app) -> Run {
            auto options = plan_options(app, true);
            return [options](const Globals& globals) { return show_runbook(globals, *options); };
          }};
}

}  // namespace cli
