// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "gates/condition.h"
#include "playbook/playbook.h"

#include <string>
#include <vector>

// The table of the conditions that a gate can use. The file of each condition documents what it
// requires and the source of that knowledge.
//
// A condition evaluates the node of the step, or the whole cluster if the step has no node or its
// node is the temporary node after its removal. Mesh conditions evaluate every pair of nodes.
//
// If a sample is missing, incomplete or older than policy.gates.max_sample_age, the result is
// `unknown` and names what is missing.
namespace gates {

const std::vector<Condition>& conditions();

// Returns the names that a playbook may use, with their descriptions.
playbook::Words condition_words();

// Returns nullptr if there is no such condition.
const Condition* find_condition(const std::string& name);

// Evaluates the conditions in the given order. An unknown name yields an `unknown` result.
std::vector<ConditionResult> evaluate(const std::vector<std::string>& names,
                                      const GateContext& context);

bool all_met(const std::vector<ConditionResult>& results);

// Why a gate does not pass, for the operator. It names no condition.
struct Cause {
  std::string text = {};  // "B: connection refused (and 2 more problems)"
  std::string hint = {};  // the remedy, if one is known

  std::string with_hint() const { return hint.empty() ? text : text + "\n" + hint; }
};

// Chooses among the conditions that are not met: damage, or else the state that most of them report, or
// else the first. The text is empty if all are met.
Cause main_cause(const std::vector<ConditionResult>& results);

// Adds the risks of the results to the error, unless accepting them would leave a condition unmet.
base::Error with_risks(base::Error error, const std::vector<ConditionResult>& results);

// Returns the hint for a condition that is not met; empty if there is none.
std::string hint_for(const ConditionResult& result);

}  // namespace gates
