// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "output/event_format.h"
#include "output/history_text.h"
#include "output/reports.h"
#include "output/run_summary.h"
#include "output/table.h"

#include <fmt/format.h>

namespace output {

namespace {

// The steps push the header off the screen, so the most important statements follow them.
bool is_in_footer(run::Topic topic) {
  return topic == run::Topic::impact || topic == run::Topic::servers;
}

std::string report_header(const RunResult& result, const run::Summary& summary, int width) {
  const auto& state = result.state;
  std::string text;
  const auto add = [&](std::string_view label, std::string_view value) {
    if (!value.empty()) text += wrap_after(fmt::format("{:<9} ", label), value, width);
  };

  add("run", run::path_id_of(state.run));
  add("cluster", state.cluster);
  const auto entry = run::change_of_path(state);
  add("command", entry.command);
  add("release", describe_versions(entry));
  add("playbook", state.playbook);
  for (const auto& fact : facts_of_change(entry))
    add(fact.label, fact.text);
  add("started", base::format_time(run::start_of(state)));
  add(run::result_of(state) ? "ended" : "as of", base::format_time(state.ended));
  add("duration", base::format_seconds(result.took));
  add("result", describe_result(state));
  for (const auto& one : summary.statements) {
    using run::Topic;
    // The facts of the change include the accepted risks.
    if (is_in_footer(one.topic) || one.topic == Topic::accepted || one.topic == Topic::follow_up)
      continue;
    add(one.topic == Topic::result || one.topic == Topic::path ? "" : one.label(), one.text);
  }
  for (const auto& step : result.steps) {
    if (playbook::action_type(step.action).restarts_member())
      add("restart", fmt::format("{} at {} UTC", step.node, time_of_day(step.started_at)));
  }
  for (const auto& change : state.changes)
    add("change", change);
  for (const auto& skipped : state.steps.skipped)
    add("skipped", skipped.node + ": " + skipped.reason);
  for (const auto& finding : summary.findings)
    add(severity_in_run(finding, summary), to_line(finding));
  return text;
}

// The details of a step are indented below its row.
std::string step_rows(const RunResult& result, int width) {
  Table table;
  table.heads = {"STEP", "RESULT", "DURATION", "GATE"};
  const auto steps = result.whole_steps();
  for (const auto& step : steps) {
    const bool has_started = step.end != StepStatus::not_started;
    table.rows.push_back({result.name_of(step),
                          describe_step_result(step),
                          has_started ? base::format_seconds(step.took) : "",
                          step.gate});
  }

  const auto lines = format_table(table, {.width = width});
  auto text = lines.front() + "\n";
  for (std::size_t i = 0; i < steps.size(); ++i) {
    text.append(base::trim(lines[i + 1])).append("\n");
    if (const auto& reason = steps[i].reason; !reason.empty()) text += wrap(reason, width, 2);
  }
  return text;
}

std::string report_footer(const run::RunState& state, const run::Summary& summary, int width) {
  auto text = "\n" + wrap("Result: " + describe_result(state), width);
  for (const auto& statement : summary.statements) {
    if (is_in_footer(statement.topic)) text += wrap(statement.text, width);
  }
  return text + follow_ups_text(summary, width) + commands_text(summary.next, {.width = width});
}

}  // namespace

std::string text_report(const std::vector<run::Event>& events, int width) {
  const auto result = make_run_result(events);
  const auto summary = summarize(result.state);
  return report_header(result, summary, width) + "\n" + step_rows(result, width) +
         report_footer(result.state, summary, width);
}

}  // namespace output
