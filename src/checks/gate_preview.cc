// SPDX-License-Identifier: Apache-2.0
#include "checks/gate_preview.h"

#include "gates/conditions.h"

#include <algorithm>
#include <cctype>

namespace checks {

std::vector<gates::ConditionResult> preview_gate(const std::vector<std::string>& conditions,
                                                 const plan::Plan& plan,
                                                 const cluster::Snapshot& now,
                                                 const std::string& node) {
  base::Time newest{};
  for (const auto& [name, sample] : now.nodes)
    newest = std::max(newest, sample.taken);
  const playbook::Step step{
      .id = "cluster/preflight", .action = "preflight", .node = node, .args = {}, .gate = {}};
  const cluster::Baseline no_baseline;
  auto results = gates::evaluate(conditions, {plan, step, now, no_baseline, newest, false});
  std::erase_if(results,
                [](const auto& result) { return result.status == gates::ConditionStatus::met; });
  return results;
}

findings::Finding to_finding(const findings::Kind& kind,
                             const gates::ConditionResult& result,
                             const std::string& remedy) {
  auto hint = gates::hint_for(result);
  if (!hint.empty()) {
    hint.front() = static_cast<char>(std::toupper(hint.front()));
    hint += '.';
  }
  return kind.at(result.node,
                 "Found: " + result.actual + ". Expected: " + result.expected + ".",
                 hint.empty() ? remedy : hint);
}

}  // namespace checks
