// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/step.h"
#include "run/run_state.h"

#include <string>
#include <vector>

// Steps that undo the changes of a run. Pure.
namespace run {

// Returns the steps that recover one node: the playbook's `recover` list. For the temporary node
// this is the plan's remove-temp-node step without its gate, because its removal does not depend on
// the health of the cluster.
std::vector<playbook::Step> recovery_steps(const playbook::Steps& steps, const std::string& node);

// Returns the steps that roll back an upgraded node: first those that drain it, as during the
// upgrade, then recovery_steps(). For a node in progress these are recovery_steps() only.
std::vector<playbook::Step> rollback_steps(const RunState& state, const std::string& node);

// Returns whether the run changes no release. Such a run cannot be rolled back, and another restart
// would not help.
bool keeps_release(const playbook::Steps& steps);

// Returns the nodes to roll back, in reverse order of their change. The temporary node comes last,
// because it takes over clients of the others.
std::vector<std::string> nodes_to_roll_back(const RunState& state);

// Returns whether completed steps of the node have stopped its server.
bool was_stopped(const RunState& state, const std::string& node);

// Returns whether any change of the run remains in the cluster or on a node.
bool changed_the_cluster(const RunState& state);

// Describes what an unfinished run has yet to verify or restore, and a new run would take for the
// normal state of the cluster; empty: nothing.
std::string pending_work(const RunState& state);

}  // namespace run
