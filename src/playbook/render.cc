// SPDX-License-Identifier: Apache-2.0
#include "playbook/render.h"

#include "base/text.h"
#include "playbook/table.h"

#include <algorithm>
#include <cmath>
#include <iterator>

namespace playbook {

namespace {

// Returns the reasons for skipped nodes and for the use of the temporary node.
std::vector<std::string> describe_decisions(const Preview& preview) {
  std::vector<std::string> sentences;
  for (const auto& skipped : preview.steps.skipped)
    sentences.push_back("skipped: " + skipped.reason);
  if (!preview.last.empty()) sentences.push_back(preview.last);
  if (!preview.steps.temp_node.empty()) sentences.push_back(preview.steps.temp_node);
  return sentences;
}

std::string fit_step_table(std::vector<Cells> rows, int width) {
  constexpr int kGateColumn = 2;
  constexpr std::size_t kColumnsBeforeClients = 4;
  const auto fits = [&] {
    return std::ranges::all_of(base::split(to_columns(rows), '\n'),
                               [&](const auto& line) { return std::ssize(line) <= width; });
  };
  if (!fits()) {
    rows.erase(rows.begin() + 1);  // the current client counts
    for (auto& row : rows)
      row.resize(kColumnsBeforeClients);
  }
  if (!fits()) {
    for (auto& row : rows)
      row.erase(row.begin() + kGateColumn);
  }
  return to_columns(rows);
}

base::Json to_json(const Load& load) {
  auto json = base::Json::object();
  for (const auto& [node, clients] : load)
    json.set(node, std::round(clients * 10) / 10);
  return json;
}

base::Json to_json(const Forecast& forecast) {
  auto rows = base::Json::array();
  for (const auto& row : forecast.rows) {
    rows.push(base::Json::object({{"step", row.step},
                                  {"takes", format_estimate(row.takes)},
                                  {"moved", std::round(row.moved * 10) / 10},
                                  {"clients", to_json(row.clients)}}));
  }
  return base::Json::object({{"total", format_estimate(forecast.total)},
                             {"moved", std::round(forecast.moved * 10) / 10},
                             {"peak_clients", std::round(forecast.peak_clients * 10) / 10},
                             {"peak_node", forecast.peak_node},
                             {"before", to_json(forecast.before)},
                             {"after", to_json(forecast.after)},
                             {"steps", std::move(rows)}});
}

}  // namespace

std::string to_text(const plan::Plan& plan, const Preview& preview, int width) {
  auto text = headline(plan, preview) + "\n";
  for (const auto& sentence : describe_decisions(preview))
    text += sentence + "\n";
  text += "\n" + fit_step_table(step_table(plan, preview), width) + "\n";
  for (const auto& sentence : forecast_summary(plan, preview))
    text += sentence + "\n";
  return text;
}

base::Json to_json(const plan::Plan& plan, const Preview& preview) {
  auto json = base::Json::object({{"cluster", plan.cluster},
                                  {"release", plan.release.version},
                                  {"playbook", plan.policy.playbook}});
  const auto steps = to_json(preview.steps);
  for (const auto& [key, value] : steps.fields())
    json.set(key, value);
  json.set("forecast", to_json(preview.chosen));
  if (const auto& replication = preview.chosen.replication; !replication.empty()) {
    json.set("keep_online",
             base::Json::object({{"streams", replication.streams},
                                 {"consumers", replication.consumers},
                                 {"disk_bytes", replication.disk},
                                 {"memory_bytes", replication.memory}}));
  }
  if (preview.with_temp) json.set("forecast_with_temp_node", to_json(*preview.with_temp));
  if (preview.without_temp) json.set("forecast_without_temp_node", to_json(*preview.without_temp));
  return json;
}

}  // namespace playbook
