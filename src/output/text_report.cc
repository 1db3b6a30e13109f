// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "output/event_format.h"
#include "output/history_text.h"
#include "output/reports.h"
#include "output/run_summary.h"
#include "output/table.h"
#include "run/change_of_run.h"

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

  add("run", state.run);
  add("cluster", state.cluster);
  const auto entry = run::change_of(state);
  add("command", entry.command);
  add("release", describe_versions(entry));
  add("playbook", state.playbook);
  for (const auto& fact : facts_of_change(entry))
    add(fact.label, fact.text);
  add("started", base::format_time(state.started));
  add(state.reason ? "ended" : "as of", base::format_time(state.ended));
  add("duration", base::format_seconds(result.took));
  add("result", describe_result(state));
  for (const auto& one : summary.statements) {
    if (!is_in_footer(one.topic) && one.topic != run::Topic::follow_up)
      add(one.topic == run::Topic::result ? "" : one.label(), one.text);
  }
  for (const auto& step : result.steps) {
    if (step.end != StepStatus::not_started && playbook::action_type(step.action).restarts_member())
      add("restart", fmt::format("{} at {} UTC", step.node, time_of_day(step.started_at)));
  }
  for (const auto& change : state.changes)
    add("change", change);
  for (const auto& skipped : state.steps.skipped)
    add("skipped", skipped.node + ": " + skipped.reason);
  for (const auto& finding : state.findings)
    add(severity_in_run(finding, state), to_line(finding));
  return text;
}

// The details of a step are indented below its row.
std::string step_rows(const RunResult& result, int width) {
  Table table;
  table.heads = {"STEP", "RESULT", "DURATION", "GATE"};
  for (const auto& step : result.steps) {
    const bool has_started = step.end != StepStatus::not_started;
    table.rows.push_back({step.id,
                          step_status_name(step.end),
                          has_started ? base::format_seconds(step.took) : "",
                          step.gate});
  }

  const auto lines = format_table(table, {.width = width});
  auto text = lines.front() + "\n";
  for (std::size_t i = 0; i < result.steps.size(); ++i) {
    text.append(base::trim(lines[i + 1])).append("\n");
    if (const auto& reason = result.steps[i].reason; !reason.empty())
      text += wrap(reason, width, 2);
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
