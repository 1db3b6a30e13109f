// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "cluster/sample.h"
#include "plan/plan.h"
#include "playbook/step.h"

#include <functional>
#include <memory>
#include <string>
#include <vector>

// Health conditions are named predicates over monitoring samples. conditions.h lists all of them.
namespace gates {

enum class ConditionStatus { met, not_met, unknown };  // `unknown` counts as not met

// The result of one condition for one node, with the actual and the expected state:
//   full-mesh  B  not met  "routes to A" / "routes to A, C"
struct ConditionResult {
  std::string condition;
  std::string node;  // empty: the whole cluster
  ConditionStatus status = ConditionStatus::unknown;
  std::string actual;
  std::string expected;
  std::string hint = {};  // overrides the condition's hint
  // True if waiting cannot fix the problem. The health gate then fails immediately.
  bool is_damage = false;
  // The risks that the operator would have to pass to --accept to override this result.
  std::vector<std::string> risks = {};
  // True if the problem is unlikely to clear on its own after the first few seconds. The health
  // gate then fails after a short grace period (kGracePeriod) instead of waiting for its full timeout.
  bool is_lasting = false;
  // True if the problem is on the step's server, and slowness cannot explain it once that server has
  // started. If it persists, it is evidence against the new version or config (invariants I35, I38).
  bool blames_change = false;

  std::string sentence() const;  // "full-mesh: B: routes to A, expected routes to A, C"
  bool operator==(const ConditionResult&) const = default;
};

inline constexpr base::nanoseconds kGracePeriod = std::chrono::seconds(20);

// Everything needed to evaluate a condition.
struct GateContext {
  const plan::Plan& plan;
  // The playbook step that this health gate belongs to. `step.node` is the server being changed.
  const playbook::Step& step;
  const cluster::Snapshot& now;
  const cluster::Baseline& before;
  base::Time time;
  bool temp_node_expected = false;  // the temporary node was added and is part of the mesh
};

struct Condition {
  std::string name;
  std::string meaning;
  std::function<std::vector<ConditionResult>(const GateContext&)> evaluate;
  // The remedy to print if the health gate times out on this condition. Empty if there is no
  // general remedy.
  std::string hint = {};
  bool blames_change = false;  // whenever the condition is not met; see ConditionResult
  bool needs_fresh_jsz =
      false;  // a gate may pass only on a /jsz response that it has just requested
};

}  // namespace gates
