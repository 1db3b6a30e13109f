// SPDX-License-Identifier: Apache-2.0
#include "commands/history.h"

#include "base/printable.h"
#include "commands/settings.h"
#include "commands/web_page.h"
#include "output/console.h"
#include "output/reports.h"
#include "output/run_view.h"
#include "output/table.h"
#include "playbook/reload.h"
#include "run/journal.h"
#include "run/next_steps.h"
#include "run/recovery_options.h"
#include "run/run_state.h"
#include "run/status.h"
#include "web/document.h"

#include <variant>

#include <fmt/format.h>

namespace commands {

namespace {

using Events = std::vector<run::Event>;

// Returns the events of the requested run, or an exit code.
std::variant<Events, int> load_run_events(const Settings& settings, const std::string& run_id) {
  const auto store = settings.store();
  const auto run = store.find(run_id);
  if (!run) return output::fail(run.error(), run::kUsageError);
  auto events = run::load_journal(store.journal_of(*run));
  if (!events) return output::fail(events.error(), run::kInternalError);
  return *std::move(events);
}

std::vector<std::string> make_row(const run::RunStore& store, const std::string& run) {
  const auto events = run::load_journal(store.journal_of(run));
  if (!events) return {run, "", "", "", events.error().what};
  if (events->empty()) return {run, "", "", "-", "stopped before its first step"};

  const auto state = run::fold(*events);
  const auto holder = state.reason ? std::nullopt : store.holder_of_run(run);
  const bool is_running = holder.has_value();
  const auto status = word_for(status_of(state, is_running)) + ": ";
  const auto done = fmt::format(
      "{}/{}", state.steps.list.size() - state.remaining_steps().size(), state.steps.list.size());
  const bool is_rollback = !playbook::file_source_of(state.steps).restores.empty();
  const bool only_restarts = state.command == "upgrade" && run::keeps_release(state.steps);
  return {run,
          is_rollback     ? "rollback"
          : only_restarts ? state.playbook
                          : state.command,
          state.reason && run::is_rolled_back(*state.reason) ? "-" : done,
          state.reason ? std::to_string(exit_code_of(*state.reason)) : "-",
          state.reason ? std::string(id_of(*state.reason))
          : is_running ? status + holder->description
                       : status + "natsctl was killed; resume the run with: " +
                             run::command_line(state.state_dir, {"resume", run})};
}

int write_report_file(const std::string& file, const std::string& text) {
  if (auto written = base::write_file(file, base::printable(text)); !written)
    return output::fail(written.error(), run::kInternalError);
  return run::kSuccess;
}

}  // namespace

int list_runs(const Settings& settings) {
  const auto store = settings.store();
  output::Table table;
  table.heads = {"RUN", "COMMAND", "STEPS", "EXIT", "RESULT"};
  for (const auto& run : store.runs())
    table.rows.push_back(make_row(store, run));

  if (settings.output == output::Output::text) {
    const auto terminal = settings.terminal();
    for (const auto& line : format_table(table, terminal))
      output::print_line(line);
    return run::kSuccess;
  }

  auto list = base::Json::array();
  for (const auto& row : table.rows) {
    auto json = base::Json::object();
    for (std::size_t column = 0; column < row.size(); ++column)
      json.set(table.heads[column], row[column]);
    list.push(std::move(json));
  }
  output::print_line(base::Json::object({{"runs", std::move(list)}}).dump_pretty());
  return run::kSuccess;
}

int show_report(const Settings& settings, const ReportOptions& options) {
  const auto found = load_run_events(settings, options.run);
  if (const auto* code = std::get_if<int>(&found)) return *code;
  const auto& events = std::get<Events>(found);

  int written = run::kSuccess;
  if (!options.html.empty()) written = write_report_file(options.html, web::html_report(events));
  if (!options.junit.empty()) {
    const auto title = "upgrade of " + run::fold(events).cluster;
    written =
        std::max(written, write_report_file(options.junit, output::junit_report(events, title)));
  }
  if (!options.web.address.empty() && written == run::kSuccess)
    return serve_report(
        settings, options.web, events.empty() ? "" : events.front().run, options.run.empty());
  if (!options.html.empty() || !options.junit.empty()) return written;

  if (settings.output == output::Output::text) {
    output::print(output::text_report(events, settings.terminal().width));
  } else {
    output::print_line(output::events_to_json(events).dump_pretty());
  }
  return run::kSuccess;
}

int show_journal(const Settings& settings, const JournalOptions& options) {
  const auto store = settings.store();
  const auto run = store.find(options.run);
  if (!run) return output::fail(run.error(), run::kUsageError);
  run::JournalReader reader(store.journal_of(*run));
  const auto events = reader.read();
  if (!events) return output::fail(events.error(), run::kInternalError);

  auto terminal = settings.terminal();
  terminal.smart = terminal.smart && options.follow;  // otherwise waits print as plain lines
  const bool is_text = settings.output == output::Output::text;
  output::RunView view(
      output::console().out(), is_text ? output::Output::text : output::Output::jsonl, terminal);
  for (const auto& event : *events)
    view.show(event);
  if (!options.follow) return run::kSuccess;

  const auto is_active = [&] { return store.may_be_active(*run); };
  const auto followed = view.follow(reader, base::current_clock(), settings.graceful(), is_active);
  return followed ? run::kSuccess : output::fail(followed.error(), run::kInternalError);
}

}  // namespace commands
