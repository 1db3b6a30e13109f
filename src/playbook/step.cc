// SPDX-License-Identifier: Apache-2.0
#include "playbook/step.h"

#include "playbook/operation_type.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

namespace playbook {

namespace {

base::Json to_json(const Gate& gate) {
  return base::Json::object({{"name", gate.name},
                             {"conditions", base::Json(gate.conditions)},
                             {"stable_for", base::format_go_duration(gate.stable_for)},
                             {"timeout", base::format_go_duration(gate.timeout)}});
}

base::Json to_json(const Step& step) {
  auto json = base::Json::object({{"id", step.id}, {"action", step.action}, {"node", step.node}});
  if (!step.args.empty()) {
    auto args = base::Json::object();
    for (const auto& [name, value] : step.args)
      args.set(name, value);
    json.set("args", std::move(args));
  }
  if (step.gate) json.set("gate", to_json(*step.gate));
  return json;
}

base::Json to_json(const std::vector<Step>& steps) {
  auto list = base::Json::array();
  for (const auto& step : steps)
    list.push(to_json(step));
  return list;
}

base::Result<Gate> gate_from_json(const base::Json& json) {
  return Gate{.name = json["name"].text(),
              .conditions = json["conditions"].texts(),
              .stable_for = TRY(base::parse_duration(json["stable_for"].text("0"))),
              .timeout = TRY(base::parse_duration(json["timeout"].text("0")))};
}

base::Result<Step> step_from_json(const base::Json& json) {
  Step step{.id = json["id"].text(), .action = json["action"].text(), .node = json["node"].text()};
  if (step.id.empty() || step.action.empty()) {
    return base::Error(base::ErrorCode::invalid, "missing id or action in step: " + json.dump());
  }
  for (const auto& [name, value] : json["args"].fields())
    step.args[name] = value.text();
  if (const auto* gate = json.find("gate")) step.gate = TRY(gate_from_json(*gate));
  return step;
}

base::Result<std::vector<Step>> list_from_json(const base::Json& json) {
  std::vector<Step> steps;
  for (const auto& item : json.items())
    steps.push_back(TRY(step_from_json(item)));
  assign_stages(steps);
  return steps;
}

}  // namespace

Stage stage_of(const std::string& action, const std::string& node) {
  using enum Effect;
  const auto& type = action_type(action);
  if (type.effect == adds_server || type.effect == adds_replicas) return Stage::provide;
  if (type.effect == removes_server || type.effect == restores_replicas) return Stage::release;
  if (node.empty()) return Stage::cluster;
  if (type.effect == restarts_server) return Stage::restart;
  if (type.effect == selects_release || type.effect == reloads_config) return Stage::activate;
  return type.changes() && type.effect != stages_release ? Stage::prepare : Stage::check;
}

void assign_stages(std::vector<Step>& list) {
  for (auto& step : list)
    step.stage = stage_of(step.action, step.node);
  const auto is_same_turn = [](const Step& one, const Step& next) { return one.node == next.node; };
  for (const auto turn : list | std::views::chunk_by(is_same_turn)) {
    const auto after_change = std::ranges::find_last_if(turn, [](const Step& step) {
      return step.stage == Stage::activate || step.stage == Stage::restart;
    });
    for (auto& step : after_change | std::views::drop(1)) {
      if (!step.is_provision()) step.stage = Stage::verify;
    }
  }
}

Step as_undo(Step step) {
  step.id = kUndoPrefix + step.id;
  return step;
}

std::string step_id(const std::string& node, const std::string& action) {
  return (node.empty() ? "cluster" : node) + "/" + action;
}

std::vector<std::string> members_of(const Steps& steps) {
  std::vector<std::string> nodes;
  for (const auto& step : steps.list) {
    if (step.is_of_member() && !std::ranges::contains(nodes, step.node)) nodes.push_back(step.node);
  }
  return nodes;
}

std::string to_line(const Step& step) {
  auto line = fmt::format("{:<26} {}", step.id, step.action);
  if (!step.node.empty()) line += " " + step.node;
  for (const auto& [name, value] : step.args)
    line += fmt::format(" {}={}", name, value);
  if (!step.gate) return line;
  return fmt::format("{:<46} until {}", line, step.gate->name);
}

base::Json to_json(const Steps& steps) {
  auto recovery = base::Json::object();
  for (const auto& [node, list] : steps.recovery)
    recovery.set(node, to_json(list));
  auto skipped = base::Json::array();
  for (const auto& [node, reason] : steps.skipped)
    skipped.push(base::Json::object({{"node", node}, {"reason", reason}}));
  auto outages = base::Json::object();
  for (const auto& [node, outage] : steps.short_outages)
    outages.set(node, outage.count());
  return base::Json::object({{"operation", operation_of(steps).name},
                             {"steps", to_json(steps.list)},
                             {"recovery", std::move(recovery)},
                             {"skipped", std::move(skipped)},
                             {"order", base::Json(steps.order)},
                             {"temp_node", steps.temp_node},
                             {"short_outage_seconds", std::move(outages)},
                             {"toggles_jetstream", steps.toggles_jetstream}});
}

base::Result<Steps> steps_from_json(const base::Json& json) {
  if (json.find("steps") == nullptr) {
    return base::Error(base::ErrorCode::invalid, "missing field 'steps'");
  }
  Steps steps{.list = TRY(list_from_json(json["steps"]))};
  for (const auto& [node, list] : json["recovery"].fields())
    steps.recovery[node] = TRY(list_from_json(list));
  for (const auto& item : json["skipped"].items()) {
    steps.skipped.push_back({item["node"].text(), item["reason"].text()});
  }
  for (const auto& [node, seconds] : json["short_outage_seconds"].fields())
    steps.short_outages[node] = std::chrono::seconds(seconds.integer());
  steps.order = json["order"].texts();
  steps.temp_node = json["temp_node"].text();
  steps.toggles_jetstream = json["toggles_jetstream"].boolean();
  if (const auto* name = json.find("operation"))
    steps.operation = TRY(parse_operation(name->text()));
  return steps;
}

}  // namespace playbook
