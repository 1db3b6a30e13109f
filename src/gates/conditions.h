// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "gates/condition.h"
#include "playbook/playbook.h"

#include <array>
#include <string>
#include <vector>

// The table of conditions that a health gate can use. Each condition's source file documents what
// it requires and why.
//
// A condition applies to the step's node. It applies to the whole cluster if the step has no node,
// or if its node is the temporary node and has been removed. Mesh conditions check every pair of
// nodes.
//
// If a sample is missing, incomplete or older than policy.gates.max_sample_age, the result is
// `unknown` and states what is missing.
namespace gates {

const std::vector<Condition>& conditions();

// The conditions that must hold whenever a cluster member is stopped or evicted, regardless of the
// playbook's gates (invariant I3).
inline constexpr std::array kQuorumConditions = {
    "meta-quorum-without-node", "raft-quorum-without-node", "offline-accepted", "loss-accepted"};

// Returns the condition names that a playbook may use, with their descriptions.
playbook::Words condition_words();

// Returns the health condition with the given name, or nullptr if there is none.
const Condition* find_condition(const std::string& name);

// Evaluates the conditions in the given order. An unknown name yields an `unknown` result.
std::vector<ConditionResult> evaluate(const std::vector<std::string>& names,
                                      const GateContext& context);

bool all_met(const std::vector<ConditionResult>& results);

// Explains to the operator why a health gate is not passing, without using internal condition
// names.
struct Cause {
  std::string text = {};  // "B: connection refused (and 2 more problems)"
  std::string hint = {};  // the remedy, if one is known

  std::string with_hint() const { return hint.empty() ? text : text + "\n" + hint; }
};

// Picks the most relevant failure in `results`: permanent damage if there is any, otherwise the
// most frequently reported problem (the earliest in case of a tie). The returned text is empty if
// all conditions are met.
Cause main_cause(const std::vector<ConditionResult>& results);

// Returns `error` together with the --accept entries that would let the health gate pass. Returns
// `error` unchanged if a condition would fail even with those risks accepted.
base::Error with_risks(base::Error error, const std::vector<ConditionResult>& results);

// Returns the suggested remedy for an unmet condition, or an empty string if there is none.
std::string hint_for(const ConditionResult& result);

}  // namespace gates
