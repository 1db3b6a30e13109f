// SPDX-License-Identifier: Apache-2.0
#include "playbook/render.h"

#include "base/text.h"

#include <algorithm>
#include <chrono>
#include <iterator>

#include <fmt/format.h>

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

using Cells = std::vector<std::string>;

std::string gate_text(const Step& step) {
  if (!step.gate) return {};
  auto text = step.gate->name;
  if (step.gate->stable_for > base::nanoseconds(0))
    text += " for " + base::format_duration(step.gate->stable_for);
  return text;
}

// Omits the gates if the table would be wider than `width`.
std::string format_step_table(const Preview& preview, int width) {
  std::vector<Cells> rows = {{"", "STEP", "GATE", "DURATION"}};
  for (const auto& step : preview.steps.list) {
    rows.push_back({std::to_string(rows.size()),
                    step.id,
                    gate_text(step),
                    format_estimate(preview.forecast.durations.at(step.id))});
  }
  if (std::ssize(base::split(to_columns(rows), '\n').front()) > width) {
    for (auto& row : rows)
      row.erase(row.begin() + 2);
  }
  return to_columns(rows);
}

std::string headline(const plan::Plan& plan, const Preview& preview) {
  const auto cluster = plan.cluster.empty() ? std::string("the cluster") : plan.cluster;
  const bool keeps_release = release_change_of(preview.steps) == ReleaseChange::none;
  return fmt::format("{} {} {}: {}, about {}",
                     cluster,
                     keeps_release ? "stays at" : "to",
                     plan.release.version,
                     base::count_of(preview.steps.list.size(), "step"),
                     format_estimate(preview.forecast.total));
}

// Describes the limits of the drains, and the method for each node.
std::string drain_sentence(const plan::Plan& plan, const Forecast& forecast) {
  std::map<DrainMethod, std::vector<std::string>> nodes;
  for (const auto& [node, method] : forecast.drains)
    nodes[method].push_back(node);
  auto text = fmt::format("drain: at most {1}, including a grace period of up to {0}",
                          base::format_duration(plan.policy.drain.grace),
                          base::format_duration(plan.policy.drain.duration));
  const auto describe = [&](DrainMethod method, std::string_view how) {
    if (nodes.contains(method))
      text += fmt::format("; {} drained {}", base::join(nodes.at(method), ", "), how);
  };
  describe(DrainMethod::batches, "in batches, as fast as the other servers can accept clients");
  describe(DrainMethod::rate, "at a rate that the other servers can authenticate");
  describe(DrainMethod::steady_rate, "at the rate of lame duck mode, during its grace period");
  describe(DrainMethod::lame_duck_mode, "in lame duck mode, one client at a time");
  return text;
}

base::Json to_json(const Forecast& forecast) {
  auto steps = base::Json::object();
  for (const auto& [step, duration] : forecast.durations)
    steps.set(step, format_estimate(duration));
  return base::Json::object(
      {{"total", format_estimate(forecast.total)}, {"steps", std::move(steps)}});
}

}  // namespace

std::string to_columns(const std::vector<std::vector<std::string>>& rows) {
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

std::string to_text(const plan::Plan& plan, const Preview& preview, int width) {
  auto text = headline(plan, preview) + "\n";
  for (const auto& sentence : describe_decisions(preview))
    text += sentence + "\n";
  text += "\n" + format_step_table(preview, width) + "\n";
  const auto& forecast = preview.forecast;
  if (!forecast.drains.empty()) text += drain_sentence(plan, forecast) + "\n";
  if (!forecast.replication.empty())
    text += "keep online: " + describe_replication(forecast.replication) + "\n";
  return text;
}

base::Json to_json(const plan::Plan& plan, const Preview& preview) {
  auto json = base::Json::object({{"cluster", plan.cluster},
                                  {"release", plan.release.version},
                                  {"playbook", plan.policy.playbook}});
  json.merge(to_json(preview.steps));
  json.set("forecast", to_json(preview.forecast));
  if (const auto& replication = preview.forecast.replication; !replication.empty()) {
    json.set("keep_online",
             base::Json::object({{"streams", replication.streams},
                                 {"consumers", replication.consumers},
                                 {"disk_bytes", replication.disk},
                                 {"memory_bytes", replication.memory}}));
  }
  return json;
}

}  // namespace playbook
