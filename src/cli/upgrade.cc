// SPDX-License-Identifier: Apache-2.0

// The upgrade command: shows the steps, requests confirmation and executes them.
#include "base/text.h"
#include "cli/execute_run.h"
#include "playbook/compiler.h"
#include "playbook/render.h"
#include "run/journal.h"
#include "run/rollback_steps.h"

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

bool share_a_server(const plan::Plan& one, const plan::Plan& other) {
  return std::any_of(one.nodes.begin(), one.nodes.end(), [&](const plan::Node& node) {
    const auto* same = other.find(node.name);
    return same != nullptr && same->client == node.client;
  });
}

// A repeated command, such as the retry of a CI job, must not turn a failed run into a success.
base::Result<void> check_previous_run(const run::RunStore& store, const plan::Plan& plan) {
  if (store.holder()) return {};  // the state lock reports a live run
  const auto runs = store.runs();
  for (auto id = runs.rbegin(); id != runs.rend(); ++id) {
    const auto events = run::load_journal(store.journal_of(*id));
    if (!events) continue;  // it cannot be resumed
    const auto state = run::fold(*events);
    if (state.command != "upgrade" ||
        (!run::changed_the_cluster(state) && state.exit_code != run::kSuccess))
      continue;
    const auto previous = load_plan_of_run(store, state);
    if (previous && !share_a_server(plan, *previous)) continue;
    const auto pending = run::pending_work(state);
    if (pending.empty()) break;
    return base::Error(
        base::ErrorCode::refused,
        fmt::format("run {0} {1}; continue it with `natsctl resume {0}`, end it with `natsctl "
                    "abort {0}`, or accept the cluster as it is with --take-over",
                    *id,
                    pending));
  }
  return {};
}

int upgrade(const Globals& globals, const UpgradeOptions& options) {
  if (!options.run_options.deadline.empty() &&
      !duration_option("--deadline", options.run_options.deadline))
    return run::kUsageError;
  const auto session = Session::open(globals, options.plan);
  const auto playbook = session ? load_playbook(session->plan, options.playbook) : std::nullopt;
  if (!playbook) return run::kUsageError;
  if (!options.dry_run && !options.run_options.take_over) {
    if (const auto checked = check_previous_run(globals.store(), session->plan); !checked)
      return fail(checked.error(), run::kLocked);
  }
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
