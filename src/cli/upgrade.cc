// SPDX-License-Identifier: Apache-2.0

// The upgrade command: shows the steps, requests confirmation and executes them.
#include "base/text.h"
#include "cli/checks.h"
#include "cli/command.h"
#include "playbook/compiler.h"
#include "playbook/render.h"
#include "run/journal.h"
#include "run/rollback_steps.h"
#include "upgrade/execute_run.h"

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
  upgrade::RunOptions run_options;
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

bool has_taken_effect(const run::RunState& state) {
  return run::changed_the_cluster(state) || state.exit_code == run::kSuccess;
}

bool share_a_server(const plan::Plan& one, const plan::Plan& other) {
  return std::any_of(one.nodes.begin(), one.nodes.end(), [&](const plan::Node& node) {
    const auto* same = other.find(node.name);
    return same != nullptr && same->client == node.client;
  });
}

// Returns the last upgrade of these servers that has changed them or succeeded.
std::optional<run::RunState> find_previous_run(const run::RunStore& store, const plan::Plan& plan) {
  if (store.holder()) return {};  // the state lock reports a live run
  const auto runs = store.runs();
  for (auto id = runs.rbegin(); id != runs.rend(); ++id) {
    const auto events = run::load_journal(store.journal_of(*id));
    if (!events) continue;  // it cannot be resumed
    auto state = run::fold(*events);
    if (state.command != "upgrade" || !has_taken_effect(state)) continue;
    const auto previous = upgrade::load_plan_of_run(store, state);
    if (previous && !share_a_server(plan, *previous)) continue;
    return state;
  }
  return {};
}

bool repeats_failure(const run::RunState& previous, const plan::Plan& plan) {
  return previous.exit_code != run::kSuccess && previous.release == plan.release.version;
}

// A repeated command, such as the retry of a CI job, must not turn a failed run into a success.
int reject_second_run(const run::RunState& previous, const plan::ClusterView& view) {
  const auto node = view.nodes.find(previous.node_in_progress());
  const bool is_down = node != view.nodes.end() && !node->second.reachable;
  print_error(
      fmt::format("run {0} {1}{2}; continue it with `natsctl resume {0}`, or end it with `natsctl "
                  "abort {0}`; if both fail, --take-over abandons it",
                  previous.run,
                  run::pending_work(previous),
                  is_down ? ", which is down" : ""));
  return run::kLocked;
}

// The servers run the same release by now, so only the failed run knows that they were mixed.
bool rejects_unverified_streams(Session& session,
                                const playbook::Steps& steps,
                                const run::RunState& previous) {
  const auto rule = checks::find_late_incompatibility(
      session.plan, steps, session.poller->latest(), previous.before);
  if (rule.empty()) return false;
  print_error(fmt::format(
      "a known incompatibility may have applied during the failed run {}: {}", previous.run, rule));
  return true;
}

// Finishes a run, so that no `resume` or `abort` acts on its outdated state.
base::Result<void> abandon(const Session& session,
                           const std::string& run,
                           const std::string& successor) {
  const auto store = session.settings.store();
  const auto lock = TRY(store.lock({.description = "natsctl upgrade", .run = run}));
  auto journal = TRY(run::Journal::reopen(store.journal_of(run), *session.clock));
  TRY(journal.append({.kind = run::EventKind::run_finished,
                      .text = "taken over by run " + successor,
                      .data = base::Json::object({{"exit_code", run::kAborted}})}));
  return {};
}

int upgrade(const Globals& globals, const UpgradeOptions& options) {
  if (!options.run_options.deadline.empty() &&
      !upgrade::duration_option("--deadline", options.run_options.deadline))
    return run::kUsageError;
  const auto session = Session::open(globals, options.plan);
  const auto playbook =
      session ? upgrade::load_playbook(session->plan, options.playbook) : std::nullopt;
  if (!playbook) return run::kUsageError;
  const auto previous =
      options.dry_run ? std::nullopt : find_previous_run(globals.store(), session->plan);
  const bool is_unfinished = previous && !run::pending_work(*previous).empty();
  if (is_unfinished && !options.run_options.take_over)
    return reject_second_run(*previous, session->view());
  if (!options.dry_run) {
    const auto found = run_checks(*session, *playbook);
    if (const int refused = report_checks(globals, found, session->plan.policy.accept))
      return refused;
  }
  const auto preview = playbook::make_preview(session->plan, *playbook, session->view());
  if (globals.output == output::Output::text || options.dry_run) {
    const auto text = globals.output == output::Output::text
                          ? playbook::to_text(session->plan, preview)
                          : playbook::to_json(session->plan, preview).dump_pretty() + "\n";
    print(text);
  }
  if (options.dry_run) return run::kSuccess;
  if (!options.yes && changes_anything(preview.steps)) {
    if (const int exit_code = output::ask_to_confirm("Execute these steps?")) return exit_code;
  }
  if (!session->complete_releases()) return run::kRefused;
  upgrade::NewRun new_run{.steps = preview.steps,
                          .forecast = preview.chosen,
                          .playbook = playbook->name,
                          .command = "upgrade",
                          .verified = success_message(session->plan)};
  if (previous && repeats_failure(*previous, session->plan) && !options.run_options.take_over) {
    if (rejects_unverified_streams(*session, preview.steps, *previous)) return run::kRefused;
    new_run.repeats = previous->run;
  }
  if (is_unfinished && !previous->scaled.empty()) {
    new_run.verified += fmt::format("; run {} left additional replicas; remove them with {}",
                                    previous->run,
                                    actions::restore_commands(previous->scaled));
  }
  const auto summary = upgrade::execute_run(*session, new_run, options.run_options);
  if (!new_run.repeats.empty() && summary.exit_code == run::kClientsMissing)
    print_error(
        fmt::format("this includes clients that run {} missed; if they are gone on purpose, repeat "
                    "the command with --take-over",
                    new_run.repeats));
  if (is_unfinished && has_taken_effect(run::fold(summary.events))) {
    if (const auto done = abandon(*session, previous->run, summary.run); !done)
      print_error(done.error().what);
  }
  return summary.exit_code;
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
