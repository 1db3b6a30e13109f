// SPDX-License-Identifier: Apache-2.0
#include "playbook/table.h"

#include "base/text.h"

#include <algorithm>
#include <chrono>
#include <cmath>

#include <fmt/format.h>

namespace playbook {

namespace {

std::vector<std::string> server_columns(const plan::Plan& plan, const Preview& preview) {
  std::vector<std::string> names;
  for (const auto& node : plan.nodes)
    names.push_back(node.name);
  if (!plan.temp_node) return names;
  const auto& temp = plan.temp_node->node.name;
  const bool used = std::any_of(preview.steps.list.begin(),
                                preview.steps.list.end(),
                                [&](const Step& step) { return step.node == temp; });
  if (used) names.push_back(temp);
  return names;
}

std::string clients_text(const Load& load, const std::string& node) {
  const auto at = load.find(node);
  return at == load.end() ? "-" : fmt::format("{}", std::lround(at->second));
}

std::string gate_text(const Step& step) {
  if (!step.gate) return {};
  auto text = step.gate->name;
  if (step.gate->stable_for > base::nanoseconds(0))
    text += " for " + base::format_duration(step.gate->stable_for);
  return text;
}

// Formats "A 34, B 66".
std::string load_text(const Load& load) {
  std::vector<std::string> pieces;
  for (const auto& [node, clients] : load)
    pieces.push_back(fmt::format("{} {}", node, std::lround(clients)));
  return base::join(pieces, ", ");
}

std::string describe_forecast(const Forecast& forecast) {
  return fmt::format(
      "final client counts {}; {}; peak of {} on {}; about {}",
      load_text(forecast.after),
      base::count_of(static_cast<std::size_t>(std::lround(forecast.moved)), "reconnect"),
      base::count_of(static_cast<std::size_t>(std::lround(forecast.peak_clients)), "client"),
      forecast.peak_node,
      format_estimate(forecast.total));
}

// Describes the limits of the drains, and the method for each node.
std::string drain_sentence(const plan::Plan& plan, const Forecast& forecast) {
  std::map<DrainMethod, std::vector<std::string>> nodes;
  for (const auto& row : forecast.rows) {
    if (!row.drained.empty()) nodes[row.method].push_back(row.drained);
  }
  auto text = fmt::format("drain: at most {1}, including a grace period of up to {0}",
                          base::format_duration(plan.policy.drain.grace),
                          base::format_duration(plan.policy.drain.duration));
  const auto describe = [&](DrainMethod method, std::string_view how) {
    if (nodes.contains(method))
      text += fmt::format("; {} drained {}", base::join(nodes.at(method), ", "), how);
  };
  describe(DrainMethod::batches, "in batches, as fast as the other servers can accept clients");
  describe(DrainMethod::rate, "at a rate that the other servers can authenticate");
  describe(DrainMethod::lame_duck_mode, "in lame duck mode, one client at a time");
  return text;
}

}  // namespace

std::string to_columns(const std::vector<Cells>& rows) {
  std::vector<std::size_t> widths;
  for (const auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i < row.size(); ++i)
      widths[i] = std::max(widths[i], row[i].size());
  }
  std::string text;
  for (const auto& row : rows) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i)
      line += fmt::format("{:<{}}  ", row[i], widths[i]);
    line.erase(line.find_last_not_of(' ') + 1);
    text += line + "\n";
  }
  return text;
}

std::string format_estimate(base::nanoseconds duration) {
  if (duration < std::chrono::seconds(1)) return base::format_duration(duration);
  return base::format_duration(std::chrono::round<std::chrono::seconds>(duration));
}

std::string headline(const plan::Plan& plan, const Preview& preview) {
  const auto cluster = plan.cluster.empty() ? std::string("the cluster") : plan.cluster;
  const bool keeps_release = release_change_of(preview.steps) == ReleaseChange::none;
  return fmt::format("{} {} {}: {}, about {}",
                     cluster,
                     keeps_release ? "stays at" : "to",
                     plan.release.version,
                     base::count_of(preview.steps.list.size(), "step"),
                     format_estimate(preview.chosen.total));
}

std::vector<Cells> step_table(const plan::Plan& plan, const Preview& preview) {
  const auto servers = server_columns(plan, preview);
  Cells heading = {"", "STEP", "GATE", "DURATION"};
  Cells before = {"", "(now)", "", ""};
  for (const auto& server : servers) {
    heading.push_back(server);
    before.push_back(clients_text(preview.chosen.before, server));
  }

  std::vector<Cells> rows = {std::move(heading), std::move(before)};
  for (std::size_t i = 0; i < preview.steps.list.size(); ++i) {
    const auto& step = preview.steps.list[i];
    const auto& row = preview.chosen.rows[i];
    Cells cells = {std::to_string(i + 1), step.id, gate_text(step), format_estimate(row.takes)};
    for (const auto& server : servers)
      cells.push_back(clients_text(row.clients, server));
    rows.push_back(std::move(cells));
  }
  return rows;
}

std::vector<std::string> forecast_summary(const plan::Plan& plan, const Preview& preview) {
  std::vector<std::string> sentences;
  const bool moves_clients = preview.chosen.moved >= 0.5;
  if (moves_clients && preview.with_temp && preview.without_temp) {
    const auto& name = plan.temp_node->node.name;
    sentences.push_back(fmt::format("with {}: {}", name, describe_forecast(*preview.with_temp)));
    sentences.push_back(
        fmt::format("without {}: {}", name, describe_forecast(*preview.without_temp)));
  } else if (moves_clients) {
    sentences.push_back("forecast: " + describe_forecast(preview.chosen));
  }
  if (moves_clients) sentences.push_back(drain_sentence(plan, preview.chosen));
  if (const auto& replication = preview.chosen.replication; !replication.empty())
    sentences.push_back("keep online: " + describe_replication(replication));
  return sentences;
}

}  // namespace playbook
