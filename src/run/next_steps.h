// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/common/server_state.h"
#include "playbook/step.h"
#include "run/run_state.h"

#include <string>
#include <vector>

// What becomes of a member when a run leaves its list of steps. The journal only says how far the run
// had come. What the node runs now decides. Pure.
namespace run {

enum class Intent {
  resume,
  recover,  // a step of the node has just failed
  abort,
  roll_back,
};

struct Observation {
  actions::ServerState server = actions::ServerState::down;
  std::string blocker = {};  // why the previous release must not open its store; empty: it may
};

enum class Move {
  none,
  skip_ahead,  // it runs the new release before its turn; only the steps from the activation remain
  complete,    // activates the new release, starts it if necessary, and waits at the gate
  deactivate,  // takes the changes back, while the original server keeps running
  recover,     // returns to the previous release at once
  roll_back,   // returns to it as carefully as it was upgraded
};

// Only Intent::roll_back takes the new release from a server that has not just failed its gate.
Move next_move(NodePhase phase, const Observation& seen, Intent intent);

// Returns the steps of a move. Those of Move::skip_ahead are the ones to skip.
std::vector<playbook::Step> steps_of(Move move, const RunState& state, const std::string& node);

// Returns the steps after the node's restart that compare the data, and the help that they rely on. A
// rollback has them, too.
std::vector<playbook::Step> verifying_steps(const RunState& state, const std::string& node);

// Returns the steps that take back the effects on the whole cluster, the last effect first. They
// have no gates, since they must not depend on the health of the cluster.
std::vector<playbook::Step> undo_steps(const RunState& state);

// Returns whether the run changes no release. Such a run has no rollback of its own, and another restart
// would not help.
bool keeps_release(const playbook::Steps& steps);

// Returns whether the member runs the new release although its turn has not come. A Pod that is
// evicted gets it from the template, and a unit from a program that it shares.
bool is_ahead(const RunState& state, const std::string& node, const cluster::Snapshot& now);

// Returns the members to roll back, in reverse order of their change.
std::vector<std::string> nodes_to_roll_back(const RunState& state,
                                            const cluster::Snapshot& now = {});

// Puts a node that is partly changed or down first, and the JetStream meta leader last (I9).
void sort_for_rollback(std::vector<std::string>& nodes,
                       const RunState& state,
                       const cluster::Snapshot& now);

// Returns whether any change of the run, or of its predecessor, remains in the cluster or on a node.
bool changed_the_cluster(const RunState& state);

}  // namespace run
