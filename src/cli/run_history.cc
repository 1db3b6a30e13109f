// SPDX-License-Identifier: Apache-2.0

// The runs, report and journal commands: show past runs.
#include "cli/command.h"
#include "output/event_format.h"
#include "output/reports.h"
#include "output/table.h"
#include "run/journal.h"
#include "run/run_state.h"

#include <variant>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace cli {

namespace {

struct ReportOptions {
  std::string run;
  std::string html;
  std::string junit;
};

using Events = std::vector<run::Event>;

// Returns the events of the requested run, or an exit code.
std::variant<Events, int> events_of(const Globals& globals, const std::string& run_id) {
  const auto store = globals.store();
  const auto run = store.find(run_id);
  if (!run) return fail(run.error(), run::kUsageError);
  auto events = run::load_journal(store.journal_of(*run));
  if (!events) return fail(events.error(), run::kInternalError);
  return *std::move(events);
}

std::vector<std::string> make_row(const run::RunStore& store, const std::string& run) {
  const auto events = run::load_journal(store.journal_of(run));
  if (!events) return {run, "", "", "", events.error().what};
  if (events->empty()) return {run, "", "", "-", "stopped before its first step"};
  const auto state = run::fold(*events);
  const auto holder = state.exit_code ? std::nullopt : store.holder();
  const bool is_running = holder && holder->run == run;
  const auto done = fmt::format(
      "{}/{}", state.steps.list.size() - state.remaining_steps().size(), state.steps.list.size());
  return {run,
          state.command,
          done,
          state.exit_code ? std::to_string(*state.exit_code) : "-",
          state.exit_code ? output::describe_result(state)
          : is_running    ? "running: " + holder->description
                          : "natsctl was killed; resume the run with: natsctl resume " + run};
}

int list_runs(const Globals& globals) {
  const auto store = globals.store();
  output::Table table;
  table.heads = {"RUN", "COMMAND", "STEPS", "EXIT", "RESULT"};
  for (const auto& run : store.runs())
    table.rows.push_back(make_row(store, run));
  if (globals.output == output::Output::text) {
    const auto terminal = globals.terminal();
    for (const auto& line : format_table(table, terminal))
      print_line(line);
    return run::kSuccess;
  }
  auto list = base::Json::array();
  for (const auto& row : table.rows) {
    auto json = base::Json::object();
    for (std::size_t column = 0; column < row.size(); ++column)
      json.set(table.heads[column], row[column]);
    list.push(std::move(json));
  }
  print_line(base::Json::object({{"runs", std::move(list)}}).dump_pretty());
  return run::kSuccess;
}

int write_to(const std::string& file, const std::string& text) {
  if (auto written = base::write_file(file, text); !written)
    return fail(written.error(), run::kInternalError);
  return run::kSuccess;
}

int show_report(const Globals& globals, const ReportOptions& options) {
  const auto found = events_of(globals, options.run);
  if (const auto* code = std::get_if<int>(&found)) return *code;
  const auto& events = std::get<Events>(found);
  int written = run::kSuccess;
  if (!options.html.empty()) written = write_to(options.html, output::html_report(events));
  if (!options.junit.empty()) {
    const auto title = "upgrade of " + run::fold(events).cluster;
    written = std::max(written, write_to(options.junit, output::junit_report(events, title)));
  }
  if (!options.html.empty() || !options.junit.empty()) return written;
  if (globals.output == output::Output::text) {
    print(output::text_report(events));
  } else {
    print_line(output::events_to_json(events).dump_pretty());
  }
  return run::kSuccess;
}

int show_journal(const Globals& globals, const ReportOptions& options) {
  const auto found = events_of(globals, options.run);
  if (const auto* code = std::get_if<int>(&found)) return *code;
  const auto terminal = globals.terminal();
  for (const auto& event : std::get<Events>(found)) {
    if (globals.output != output::Output::text) {
      print_line(to_json(event).dump());
    } else if (const auto line = output::format_event(event, terminal)) {
      print_line(*line);
    }
  }
  return run::kSuccess;
}

std::shared_ptr<ReportOptions> run_option(CLI::App& app) {
  auto options = std::make_shared<ReportOptions>();
  app.add_option("RUN", options->run, "Run ID or a unique part of it; default: the latest run")
      ->type_name("");
  return options;
}

}  // namespace

Command runs_command() {
  return {"runs", "List all runs and their results", [](CLI::App&) -> Run { return list_runs; }};
}

Command report_command() {
  return {"report", "Show the steps and the result of a run", [](CLI::App& app) -> Run {
            auto options = run_option(app);
            app.add_option("--html", options->html, "Write the report as an HTML page to this file")
                ->type_name("FILE");
            app.add_option("--junit", options->junit, "Write the report as JUnit XML to this file")
                ->type_name("FILE");
            return [options](const Globals& globals) { return show_report(globals, *options); };
          }};
}

Command journal_command() {
  return {"journal", "Show the events of a run", [](CLI::App& app) -> Run {
            auto options = run_option(app);
            return [options](const Globals& globals) { return show_journal(globals, *options); };
          }};
}

}  // namespace cli
