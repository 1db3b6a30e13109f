// SPDX-License-Identifier: Apache-2.0
#include "playbook/runbook.h"

#include "base/text.h"
#include "playbook/manual_checks.h"
#include "playbook/table.h"

#include <algorithm>

#include <fmt/format.h>

namespace playbook {

namespace {

std::string description_of(const Words& words, const std::string& name) {
  for (const auto& word : words) {
    if (word.name == name) return word.meaning;
  }
  return "";
}

std::string servers_table(const plan::Plan& plan) {
  std::vector<Cells> rows = {{"server", "clients", "routes", "monitoring", "config"}};
  const auto add = [&](const plan::Node& node, const std::string& config) {
    rows.push_back({node.name,
                    node.client.text(),
                    node.route ? node.route.text() : "-",
                    node.monitor ? node.monitor.text() : "system account",
                    config});
  };
  for (const auto& node : plan.nodes)
    add(node, node.config.empty() ? "arguments only" : node.config.string());
  if (plan.temp_node) add(plan.temp_node->node, "derived from " + plan.temp_node->copy_from);
  return to_markdown_table(rows);
}

class Runbook {
 public:
  Runbook(const plan::Plan& plan, const Words& conditions, const ManualCommands& manual_commands)
      : plan_(plan), conditions_(conditions), manual_commands_(manual_commands) {}

  // Returns the section of a step: heading, description, commands, and the checks before the next
  // step.
  std::string section(const Step& step, const std::string& heading) {
    if (step.type().adds_temp_node()) has_temp_node_ = true;
    if (step.type().removes_temp_node()) has_temp_node_ = false;
    auto text = fmt::format("{} {}\n\n", heading, step.id);
    const auto& meaning = step.type().meaning;
    if (!meaning.empty()) text += fmt::format("- [ ] {}.\n\n", sentence(meaning, step));
    text += commands(step);
    return step.gate ? text + gate(step) : text;
  }

  // During the node steps the temporary node exists if any step adds it.
  void set_temp_node(const Steps& steps) {
    has_temp_node_ = std::any_of(steps.list.begin(), steps.list.end(), [](const Step& step) {
      return step.type().adds_temp_node();
    });
  }

 private:
  static std::string sentence(std::string meaning, const Step& step) {
    if (!step.node.empty()) meaning = fmt::format("{}: {}", step.node, meaning);
    while (meaning.ends_with('.'))
      meaning.pop_back();
    return meaning;
  }

  std::string commands(const Step& step) const {
    const auto lines = manual_commands_(plan_, step);
    return lines.empty() ? "" : fmt::format("```sh\n{}\n```\n\n", base::join(lines, "\n"));
  }

  std::string gate(const Step& step) const {
    const auto& gate = *step.gate;
    auto text =
        fmt::format("Continue when all of these conditions {}; the step fails after {} ({}).\n\n",
                    gate.stable_for > base::nanoseconds(0)
                        ? "have been true for " + base::format_duration(gate.stable_for)
                        : std::string("are true"),
                    base::format_duration(gate.timeout),
                    gate.name);
    std::vector<Cells> rows = {{"condition", "check", "expected"}};
    for (const auto& condition : gate.conditions) {
      const auto checks = manual_checks(condition, plan_, step, has_temp_node_);
      if (checks.empty()) rows.push_back({condition, "", description_of(conditions_, condition)});
      for (const auto& check : checks)
        rows.push_back({condition, as_cell(check.command), check.expected});
    }
    return text + to_markdown_table(rows) + "\n";
  }

  // Formats a command as a table cell. A vertical bar would end the cell, even within code.
  static std::string as_cell(const std::string& command) {
    if (command.empty()) return "";
    std::string text;
    for (const char c : command)
      text += c == '|' ? "\\|" : std::string(1, c);
    return "`" + text + "`";
  }

  const plan::Plan& plan_;
  const Words& conditions_;
  const ManualCommands& manual_commands_;
  bool has_temp_node_ = false;
};

}  // namespace

std::string to_runbook(const plan::Plan& plan,
                       const Playbook& playbook,
                       const Preview& preview,
                       const Words& conditions,
                       const ManualCommands& manual_commands) {
  auto text = fmt::format("# Runbook: {}\n\nPlaybook {}. {}\n\n",
                          headline(plan, preview),
                          playbook.name,
                          playbook.summary);
  text += servers_table(plan) + "\n";
  text += fmt::format("`all` queries every running server. Define it first:\n\n```sh\n{}\n```\n\n",
                      all_servers_command(plan));
  for (const auto& skipped : preview.steps.skipped)
    text += fmt::format("Skipped: {}.\n\n", skipped.reason);
  if (!preview.last.empty()) text += preview.last + ".\n\n";
  if (!preview.steps.temp_node.empty()) text += preview.steps.temp_node + ".\n\n";
  for (const auto& sentence : forecast_summary(plan, preview))
    text += fmt::format("- {}\n", sentence);
  text += "\n";
  Runbook runbook(plan, conditions, manual_commands);
  for (std::size_t i = 0; i < preview.steps.list.size(); ++i) {
    text += runbook.section(preview.steps.list[i], fmt::format("## {}.", i + 1));
  }
  if (preview.steps.recovery.empty()) return text;
  text +=
      "# When a step fails\n\nDo not change any other server. Return the current one to its "
      "previous release:\n\n";
  runbook.set_temp_node(preview.steps);
  for (const auto& [node, steps] : preview.steps.recovery) {
    for (const auto& step : steps)
      text += runbook.section(step, "##");
  }
  return text;
}

}  // namespace playbook
