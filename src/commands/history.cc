// SPDX-License-Identifier: Apache-2.0
#include "commands/history.h"

#include "base/printable.h"
#include "base/text.h"
#include "commands/settings.h"
#include "commands/web_page.h"
#include "output/console.h"
#include "output/history_text.h"
#include "output/reports.h"
#include "output/run_view.h"
#include "output/table.h"
#include "run/path_reader.h"
#include "run/recovery_options.h"
#include "run/run_state.h"
#include "run/status.h"
#include "web/document.h"

#include <limits>
#include <variant>

namespace commands {

namespace {

using Events = std::vector<run::Event>;

// Returns the events of the requested run, or an exit code.
std::variant<Events, int> load_run_events(const Settings& settings, const std::string& run_id) {
  const auto store = settings.store();
  const auto run = store.find(run_id);
  if (!run) return output::fail(run.error(), run::kUsageError);
  auto events = run::load_path(store.journal_of(*run));
  if (!events) return output::fail(events.error(), run::kInternalError);
  return *std::move(events);
}

// One run of the state directory.
struct ListedRun {
  std::string run;
  std::string result;                       // for people
  std::optional<run::RunState> state = {};  // absent if the journal is empty or unreadable
};

ListedRun list_run(const run::RunStore& store, const std::string& run) {
  const auto events = run::load_path(store.journal_of(run));
  if (!events) return {run, events.error().what};
  if (events->empty()) return {run, "stopped before its first step"};

  const auto state = run::fold(*events);
  if (const auto result = run::result_of(state)) return {run, std::string(id_of(*result)), state};
  const auto holder = store.holder_of_path(run);
  const bool is_running = holder.has_value();
  return {run,
          word_for(status_of(state, is_running)) + ": " +
              (is_running ? holder->description
                          : "natsctl was killed; resume the run with: " +
                                run::command_line(state.state_dir, {"resume", run})),
          state};
}

std::vector<std::string> row_of_run(const ListedRun& listed) {
  if (!listed.state) return {listed.run, "", "", "", "", listed.result};
  const auto change = run::change_of_path(*listed.state);
  return {listed.run,
          change.cluster,
          change.command,
          output::describe_versions(change),
          base::join(change.operators, ", "),
          listed.result};
}

base::Json json_of_run(const ListedRun& listed) {
  auto json = base::Json::object({{"run", listed.run}, {"text", listed.result}});
  if (!listed.state) return json;
  const auto& state = *listed.state;
  json.merge(to_json(run::change_of_path(state)));
  const auto result = run::result_of(state);
  json.set("exit_code", result ? base::Json(exit_code_of(*result)) : base::Json());
  json.set("steps", std::uint64_t{state.steps.list.size()});
  json.set("steps_left", std::uint64_t{state.remaining_steps().size()});
  return json;
}

std::vector<run::ServerVersions> fetch_server_versions(const Session& session,
                                                       const run::ClusterHistory& history) {
  const auto now = session.poller->fetch();
  std::vector<run::ServerVersions> servers;
  for (const auto& node : session.plan.nodes) {
    auto& server = servers.emplace_back(node.name, release::running_version(node, now));
    if (!history.entries.empty() || server.running.empty()) continue;
    if (const auto facts = session.executors.at(node.name)->facts()) server.kept = facts->releases;
  }
  return servers;
}

base::Json json_of_history(const run::ClusterHistory& history,
                           const std::vector<run::OutsideChange>& outside) {
  auto changes = base::Json::array();
  for (const auto& entry : output::changes_by_number(history)) {
    auto json = base::Json::object({{"number", history.number_of(entry)}});
    json.merge(to_json(entry));
    changes.push(std::move(json));
  }
  auto others = base::Json::array();
  for (const auto& [from, to, servers] : outside)
    others.push(base::Json::object({{"from", from}, {"to", to}, {"servers", servers}}));
  return base::Json::object({{"changes", std::move(changes)},
                             {"without_run", std::move(others)},
                             {"problems", history.problems}});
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
  table.heads = {"RUN", "CLUSTER", "COMMAND", "VERSIONS", "OPERATOR", "RESULT"};
  auto list = base::Json::array();
  for (const auto& run : store.paths()) {
    const auto listed = list_run(store, run);
    table.rows.push_back(row_of_run(listed));
    list.push(json_of_run(listed));
  }

  if (settings.output != output::Output::text) {
    output::print_line(base::Json::object({{"runs", std::move(list)}}).dump_pretty());
    return run::kSuccess;
  }
  auto terminal = settings.terminal();
  terminal.width =
      std::numeric_limits<int>::max();  // a narrow terminal must not cut off the result
  for (const auto& line : format_table(table, terminal))
    output::print_line(line);
  return run::kSuccess;
}

OpenedHistory open_history(const Settings& settings, const PlanSource& cluster) {
  auto loaded = load_plan(settings,
                          {.locations = cluster.locations,
                           .search = cluster.search,
                           .purpose = discover::Purpose::status},
                          NamedFiles::unchecked);
  if (!loaded.plan) return {.exit_code = loaded.exit_code};
  if (!has_required_tools(*loaded.plan)) return {.exit_code = run::kUsageError};
  auto session = std::make_unique<Session>(settings, *std::move(loaded.plan));
  auto history = run::read_history(session->plan, session->executors);
  if (const int exit_code = output::fail_if_interrupted(settings.output))
    return {.exit_code = exit_code};
  if (!history) {
    return {.exit_code = output::fail(settings.output,
                                      run::Reason::not_ready,
                                      "cannot read the history: " + history.error().what)};
  }
  for (const auto& problem : history->problems)
    output::print_error("the history may be incomplete: " + problem);
  return {.session = std::move(session), .history = *std::move(history)};
}

int list_changes(const Settings& settings, const PlanSource& cluster) {
  const auto [session, exit_code, history] = open_history(settings, cluster);
  if (!session) return exit_code;
  const auto outside = run::find_outside_changes(history, fetch_server_versions(*session, history));
  if (settings.output != output::Output::text) {
    output::print_line(json_of_history(history, outside).dump_pretty());
  } else if (history.entries.empty() && outside.empty()) {
    output::print_line("natsctl has recorded no change on these servers.");
  } else {
    output::print(output::history_text(history, outside, settings.terminal()));
  }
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
  run::PathReader reader(store.journal_of(*run));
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
