// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "findings/finding.h"
#include "gates/condition.h"
#include "plan/plan.h"

#include <string>
#include <vector>

// Lets a check evaluate the conditions of gates before a run, so that both agree.
namespace checks {

// Returns the results that are not met or unknown, as of the newest sample. `node`: that of the
// step; empty: the cluster.
std::vector<gates::ConditionResult> preview_gate(const std::vector<std::string>& conditions,
                                                 const plan::Plan& plan,
                                                 const cluster::Snapshot& now,
                                                 const std::string& node = {});

// Turns a result into a finding about its node. `remedy` is used if the condition has no hint.
findings::Finding to_finding(const findings::Kind& kind,
                             const gates::ConditionResult& result,
                             const std::string& remedy = {});

}  // namespace checks
