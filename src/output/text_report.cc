// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "output/reports.h"
#include "output/run_summary.h"
#include "output/table.h"
#include "run/recovery_options.h"

#include <fmt/format.h>

namespace output {

namespace {

std::string report_header(const RunResult& result, int width) {
  const auto& state = result.state;
  std::string text;
  const auto add = [&](std::string_view label, std::string_view value) {
    if (!value.empty()) text += wrap_after(fmt::format("{:<9} ", label), value, width);
  };

  add("run", state.run);
  add("cluster", state.cluster);
  add("release", state.release);
  add("playbook", state.playbook);
  add("started", base::format_time(state.started));
  add("duration", base::format_seconds(result.took));
  add("result", describe_result(state));
  if (state.reason && !state.succeeded()) add("", description_of(*state.reason).meaning);
  add("", state.message);
  add("traffic", traffic_sentence(result.traffic));
  add("outage", describe_outage(result.outages));
  add("consumers", describe_consumer_impact(result.consumers));
  add("jetstream", jetstream_summary(result));

  for (const auto& line : describe_exits(state))
    add("exit", line);
  for (const auto& line : state.canary)
    add("canary", line);
  for (const auto& change : state.changes)
    add("change", change);
  for (const auto& skipped : state.steps.skipped)
    add("skipped", skipped.node + ": " + skipped.reason);
  for (const auto& finding : state.findings)
    add(severity_in_run(finding, state), to_line(finding));
  add("accept", base::join(state.accepted.entries, ", "));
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

std::string report_footer(const run::RunState& state, int width) {
  // The steps have pushed the header off the screen.
  auto text = "\n" + wrap("Result: " + describe_result(state), width);
  if (!state.succeeded()) text += wrap(run::describe_servers(state), width);
  if (state.has_temp_node() && state.reason) text += "The temporary node is still running.\n";
  return text + follow_ups_text(state, width) + recovery_options_text(state, {.width = width});
}

}  // namespace

std::string text_report(const std::vector<run::Event>& events, int width) {
  const auto result = make_run_result(events);
  return report_header(result, width) + "\n" + step_rows(result, width) +
         report_footer(result.state, width);
}

}  // namespace output
