// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "findings/finding.h"
#include "gates/condition.h"
#include "plan/plan.h"

#include <string>
#include <vector>

// Lets preflight checks evaluate health gate conditions, so that checks and gates use the same
// logic.
namespace checks {

// Evaluates the named health gate conditions against the snapshot `now`, and returns the results
// that are unmet or unknown. `node` is the node to evaluate them for, or empty for the whole
// cluster.
std::vector<gates::ConditionResult> preview_gate(const std::vector<std::string>& conditions,
                                                 const plan::Plan& plan,
                                                 const cluster::Snapshot& now,
                                                 const std::string& node = {});

// Converts the result of a health gate condition into a finding about the affected node. The
// finding's remedy is the condition's own hint, or `remedy` if there is no hint.
findings::Finding to_finding(const findings::Kind& kind,
                             const gates::ConditionResult& result,
                             const std::string& remedy = {});

}  // namespace checks
