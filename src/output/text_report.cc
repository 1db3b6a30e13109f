// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "output/reports.h"
#include "output/run_summary.h"
#include "output/table.h"
#include "run/recovery_options.h"

#include <fmt/format.h>

namespace output {

namespace {

std::string head(const RunResult& result) {
  const auto& state = result.state;
  std::string text = fmt::format("run       {}\ncluster   {}\nrelease   {}\nplaybook  {}\n",
                                 state.run,
                                 state.cluster,
                                 state.release,
                                 state.playbook);
  text += fmt::format("started   {}\nduration  {}\n",
                      base::format_time(state.started),
                      base::format_seconds(result.took));
  text += fmt::format("result    {}\n", describe_result(state));
  if (state.reason && !state.succeeded())
    text += fmt::format("          {}\n", description_of(*state.reason).meaning);
  if (!state.message.empty()) text += fmt::format("          {}\n", state.message);
  if (const auto traffic = traffic_sentence(result.traffic); !traffic.empty())
    text += fmt::format("traffic   {}\n", traffic);
  if (const auto readers = describe_consumer_impact(result.readers); !readers.empty())
    text += fmt::format("consumers {}\n", readers);
  if (const auto jetstream = jetstream_summary(result); !jetstream.empty())
    text += fmt::format("jetstream {}\n", jetstream);
  for (const auto& change : state.changes)
    text += fmt::format("change    {}\n", change);
  for (const auto& skipped : state.steps.skipped)
    text += fmt::format("skipped   {}: {}\n", skipped.node, skipped.reason);
  for (const auto& finding : state.findings)
    text += fmt::format("{:<9} {}\n", severity_in_run(finding, state), to_line(finding));
  if (!state.accepted.entries.empty())
    text += fmt::format("accept    {}\n", base::join(state.accepted.entries, ", "));
  return text;
}

std::string tail(const RunResult& result) {
  const auto& state = result.state;
  std::string text;
  if (!state.succeeded()) text += run::describe_servers(state) + "\n";
  if (state.has_temp_node() && state.reason) text += "The temporary node is still running.\n";
  for (const auto& sentence : state.left)
    text += sentence + "\n";
  text += recovery_options_text(state, {});
  return text.empty() ? text : "\n" + text;
}

}  // namespace

std::string text_report(const std::vector<run::Event>& events) {
  const auto result = make_run_result(events);
  Table table;
  table.heads = {"STEP", "RESULT", "DURATION", "GATE", ""};
  for (const auto& step : result.steps) {
    const bool has_started = step.end != StepStatus::not_started;
    table.rows.push_back({step.id,
                          step_status_name(step.end),
                          has_started ? base::format_seconds(step.took) : "",
                          step.gate,
                          step.reason});
  }
  std::string text = head(result) + "\n";
  Terminal wide;
  wide.width = 1000;
  for (const auto& line : format_table(table, wide)) {
    text += line;
    while (text.ends_with(' '))
      text.pop_back();
    text += '\n';
  }
  return text + tail(result);
}

}  // namespace output
