// SPDX-License-Identifier: Apache-2.0

// The resume, pause, abort and rollback commands: control an existing run.
#include "cli/execute_run.h"
#include "plan/plan_reader.h"
#include "run/control_request.h"
#include "run/journal.h"
#include "run/run_state.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace cli {

namespace {

struct ControlOptions {
  std::string run;
  RunOptions run_options;
};

int resume(const Globals& globals, const ControlOptions& options) {
  if (!options.run_options.deadline.empty() &&
      !duration_option("--deadline", options.run_options.deadline))
    return run::kUsageError;
  const auto store = globals.store();
  const auto run = store.find(options.run);
  if (!run) return fail(run.error(), run::kUsageError);
  const auto events = run::load_journal(store.journal_of(*run));
  if (!events) return fail(events.error(), run::kManualIntervention);
  const auto state = run::fold(*events);
  if (events->empty()) {
    print_error(fmt::format(
        "run {} stopped before its first step; start a new one with: natsctl upgrade", *run));
    return run::kUsageError;
  }
  if (state.phase == run::Phase::finished) {
    print_error(fmt::format("run {} has already finished: {}", *run, state.reason));
    return state.exit_code == run::kSuccess ? run::kSuccess : run::kUsageError;
  }
  auto plan = load_plan_of_run(store, state);
  if (!plan) return run::kUsageError;
  Session session(globals, *std::move(plan));
  session.complete_releases();  // if this fails, the releases that are staged already suffice
  return resume(session, *run, options.run_options).exit_code;
}

// Sends a control request to the natsctl process that executes the run.
int send_request(const run::RunStore& store, const std::string& run, run::ControlRequest request) {
  if (auto sent = store.send_request(run, request); !sent)
    return fail(sent.error(), run::kInternalError);
  switch (request) {
    case run::ControlRequest::pause:
      print_line(fmt::format(
          "run {} will pause before the next node; resume it with: natsctl resume {}", run, run));
      break;
    case run::ControlRequest::abort:
      print_line(fmt::format("run {} will abort before the next node", run));
      break;
    case run::ControlRequest::rollback:
      print_line(fmt::format(
          "run {} will roll back all upgraded nodes before it changes another one", run));
      break;
  }
  return run::kSuccess;
}

int send_or_execute(const Globals& globals,
                    const ControlOptions& options,
                    run::ControlRequest request) {
  const auto store = globals.store();
  const auto run = store.find(options.run);
  if (!run) return fail(run.error(), run::kUsageError);
  const auto events = run::load_journal(store.journal_of(*run));
  if (!events) return fail(events.error(), run::kManualIntervention);
  const auto state = run::fold(*events);
  const auto holder = store.holder();
  const bool is_running = holder && holder->run == *run;
  auto rejection = run::rejection_reason(request, state, is_running);
  if (events->empty()) rejection = fmt::format("run {} stopped before its first step", *run);
  if (rejection) {
    print_error(*rejection);
    return run::kUsageError;
  }
  if (is_running) return send_request(store, *run, request);
  auto plan = load_plan_of_run(store, state);
  if (!plan) return run::kUsageError;
  Session session(globals, *std::move(plan));
  session.complete_releases();  // needed only if the temporary node was removed
  return handle_idle_run(session, *run, request, options.run_options).exit_code;
}

std::shared_ptr<ControlOptions> add_run_argument(CLI::App& app) {
  auto options = std::make_shared<ControlOptions>();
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
              return send_or_execute(globals, *options, request);
            };
          }};
}

}  // namespace

Command resume_command() {
  return {"resume",
          "Resume a run that was paused, halted, interrupted or killed",
          [](CLI::App& app) -> Run {
            auto options = add_run_argument(app);
            add_take_over_option(app, options->run_options);
            app.add_option("--deadline",
                           options->run_options.deadline,
                           "Pause the run after this duration, for example 30m")
                ->type_name("DURATION");
            app.add_option(
                   "--report", options->run_options.html, "Additional file for the HTML report")
                ->type_name("FILE");
            return [options](const Globals& globals) { return resume(globals, *options); };
          }};
}

Command pause_command() {
  return control_command("pause",
                         "Pause a run before its next node, also from another terminal",
                         run::ControlRequest::pause);
}

Command abort_command() {
  return control_command("abort",
                         "Abort a run before its next node and remove the temporary node; upgraded "
                         "nodes stay upgraded",
                         run::ControlRequest::abort);
}

Command rollback_command() {
  return control_command("rollback",
                         "Return every node that a run upgraded to its previous release",
                         run::ControlRequest::rollback);
}

}  // namespace cli
