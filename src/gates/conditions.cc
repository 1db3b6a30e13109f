// SPDX-License-Identifier: Apache-2.0
#include "gates/conditions.h"

#include "base/text.h"
#include "gates/evaluation.h"

#include <map>

namespace gates {

const std::vector<Condition>& conditions() {
  static const auto table = [] {
    std::vector<Condition> rows;
    for (auto&& group : {identity_conditions(),
                         mesh_conditions(),
                         route_conditions(),
                         link_conditions(),
                         client_conditions(),
                         capacity_conditions(),
                         temp_node_conditions(),
                         auth_config_conditions(),
                         auth_failure_conditions(),
                         jetstream_enabled_conditions()}) {
      rows.insert(rows.end(), group.begin(), group.end());
    }
    for (auto&& group : {jetstream_meta_conditions(),
                         jetstream_group_conditions(),
                         jetstream_data_conditions(),
                         jetstream_flow_conditions(),
                         quorum_conditions()}) {
      for (const auto& row : group)
        rows.emplace_back(row).needs_fresh_jsz = true;
    }
    return rows;
  }();
  return table;
}

playbook::Words condition_words() {
  playbook::Words words;
  for (const auto& row : conditions())
    words.push_back({row.name, row.meaning});
  return words;
}

const Condition* find_condition(const std::string& name) {
  for (const auto& row : conditions()) {
    if (row.name == name) return &row;
  }
  return nullptr;
}

std::vector<ConditionResult> evaluate(const std::vector<std::string>& names,
                                      const GateContext& context) {
  std::vector<ConditionResult> results;
  for (const auto& name : names) {
    const auto* condition = find_condition(name);
    if (!condition) {
      results.push_back({name, "", ConditionStatus::unknown, "unknown condition", ""});
      continue;
    }
    for (auto& result : condition->evaluate(context)) {
      result.blames_change |= condition->blames_change && result.status == ConditionStatus::not_met;
      // A result about another server is no evidence against the change of this one (I38).
      result.blames_change &= context.step.node.empty() || result.node == context.step.node;
      results.push_back(std::move(result));
    }
  }
  return results;
}

bool all_met(const std::vector<ConditionResult>& results) {
  return std::all_of(results.begin(), results.end(), [](const ConditionResult& result) {
    return result.status == ConditionStatus::met;
  });
}

Cause main_cause(const std::vector<ConditionResult>& results) {
  std::map<std::pair<std::string, std::string>, int> reports;  // by node and actual state
  const ConditionResult* main = nullptr;
  const auto rank = [&](const ConditionResult& one) {
    return std::pair(one.is_damage, reports[{one.node, one.actual}]);
  };
  for (const auto& result : results) {
    if (result.status == ConditionStatus::met) continue;
    ++reports[{result.node, result.actual}];
    if (main == nullptr || rank(result) > rank(*main)) main = &result;
  }
  if (main == nullptr) return {};

  Cause cause{.text = main->node.empty() ? main->actual : main->node + ": " + main->actual};
  if (main->status == ConditionStatus::not_met) {
    if (!main->expected.empty()) cause.text += ", expected " + main->expected;
    cause.hint = hint_for(*main);
  }
  if (reports.size() > 1)
    cause.text += " (and " + base::count_of(reports.size() - 1, "more problem") + ")";
  return cause;
}

base::Error with_risks(base::Error error, const std::vector<ConditionResult>& results) {
  findings::Acceptances needed;
  // Damage fails a gate early, so ignore other conditions that might have been met with more time.
  const bool has_damage = std::ranges::any_of(results, &ConditionResult::is_damage);
  for (const auto& result : results) {
    if (result.status == ConditionStatus::met) continue;
    if (has_damage && !result.is_damage && result.risks.empty()) continue;
    if (result.risks.empty()) return error;
    needed.add_all(result.risks);
  }
  error.risks = std::move(needed.entries);
  return error;
}

std::string hint_for(const ConditionResult& result) {
  const auto* condition = find_condition(result.condition);
  return result.hint.empty() && condition ? condition->hint : result.hint;
}

}  // namespace gates
