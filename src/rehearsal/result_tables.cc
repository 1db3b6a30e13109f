// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/result_tables.h"

#include <algorithm>
#include <functional>
#include <map>

#include <fmt/format.h>

namespace rehearsal {

namespace {

constexpr auto kNoticeableWait = std::chrono::milliseconds(250);

using StepFilter = std::function<bool(const std::string& step)>;

// "-" if the forecast has none of the steps.
std::string expected_duration(const playbook::Forecast& forecast, const StepFilter& includes) {
  base::nanoseconds sum{};
  bool found = false;
  for (const auto& row : forecast.rows) {
    if (!includes(row.step)) continue;
    sum += row.takes;
    found = true;
  }
  return found ? base::format_seconds(sum) : "-";
}

std::string expected_clients(const playbook::Forecast& forecast, const std::string& node) {
  const auto clients = forecast.after.find(node);
  return clients == forecast.after.end() ? "-" : fmt::format("{:.0f}", clients->second);
}

}  // namespace

output::Table traffic_table(const std::vector<probe::StepTraffic>& traffic) {
  output::Table table{.heads = {"STEP", "CLIENTS", "MESSAGES", "LOST", "UNANSWERED FOR"},
                      .rows = {}};
  const auto add = [&](const std::string& step, const probe::StepTraffic& row) {
    table.rows.push_back(
        {step,
         row.client_type,
         std::to_string(row.sent),
         std::to_string(row.lost),
         base::format_duration(std::chrono::ceil<base::milliseconds>(row.unanswered))});
  };
  std::map<std::string, probe::StepTraffic> totals;
  for (const auto& row : traffic) {
    if (row.lost > 0 || row.unanswered >= kNoticeableWait) add(row.step, row);
    auto& total = totals[row.client_type];
    total.client_type = row.client_type;
    total.sent += row.sent;
    total.lost += row.lost;
    total.unanswered = std::max(total.unanswered, row.unanswered);
  }
  for (const auto& [type, total] : totals)
    add("all steps", total);
  return table;
}

output::Table forecast_table(const playbook::Forecast& sandbox,
                             const output::RunResult& measured,
                             const plan::ClusterView& at_end,
                             const playbook::Forecast& production) {
  output::Table table{.heads = {"", "SANDBOX FORECAST", "MEASURED", "PRODUCTION FORECAST"},
                      .rows = {}};
  const auto add_duration = [&](const std::string& name, const StepFilter& includes) {
    base::nanoseconds took{};
    for (const auto& step : measured.steps) {
      if (includes(step.id)) took += step.took;
    }
    table.rows.push_back({name,
                          expected_duration(sandbox, includes),
                          base::format_seconds(took),
                          expected_duration(production, includes)});
  };
  for (const auto& row : sandbox.rows) {
    if (row.drained.empty()) continue;
    add_duration(row.step, [&](const std::string& step) { return step == row.step; });
    add_duration("all steps of " + row.drained,
                 [&](const std::string& step) { return step.starts_with(row.drained + "/"); });
  }
  add_duration("all steps", [](const std::string&) { return true; });
  for (const auto& [name, node] : at_end.nodes) {
    table.rows.push_back({"clients of " + name + " at the end",
                          expected_clients(sandbox, name),
                          node.reachable ? std::to_string(node.clients) : "unknown",
                          expected_clients(production, name)});
  }
  return table;
}

}  // namespace rehearsal
