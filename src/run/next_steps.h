// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/common/server_state.h"
#include "playbook/step.h"
#include "run/failure_policy.h"
#include "run/run_state.h"

#include <string>
#include <vector>

// Decides what to do with a cluster member when a run fails, resumes, aborts or rolls back. The
// journal only records how far the run got, so the decision is based on what the node is running
// now. No I/O.
namespace run {

enum class Intent {
  resume,
  pause,    // one of the node's steps just failed, without evidence against the change
  recover,  // one of the node's steps just failed, and the change is to be reverted
  abort,
  roll_back,
};

constexpr Intent intent_of(Response response) {
  const bool reverts = response == Response::revert || response == Response::roll_back;
  return reverts ? Intent::recover : Intent::pause;
}

struct Observation {
  actions::ServerState server = actions::ServerState::down;
  std::string blocker = {};  // why the old version must not open the store; empty if it may
  bool has_started = true;   // the server responds, and is not recovering its store
};

enum class Move {
  none,
  skip_ahead,  // the node was upgraded ahead of its turn; skips the steps before activation
  complete,    // activates the new release, starts it if necessary, and waits at the gate
  deactivate,  // reverts the changes while the original server keeps running
  recover,     // restores the previous version immediately
  roll_back,   // restores the previous version with the same precautions as an upgrade
};

// Chooses the recovery action for a node. A server on the new version is reverted only for
// Intent::recover and Intent::roll_back.
Move next_move(NodePhase phase, const Observation& seen, Intent intent);

// Returns the steps that perform the recovery action `move` on `node`. For Move::skip_ahead,
// returns the steps to skip instead.
std::vector<playbook::Step> steps_of(Move move, const RunState& state, const std::string& node);

// Returns the steps that undo cluster-wide changes, most recent first. The steps have no health
// gates, because they must work even if the cluster is unhealthy.
std::vector<playbook::Step> undo_steps(const RunState& state);

// Returns whether the run leaves the server version unchanged. Such a run cannot be rolled back,
// since restarting the servers again would not undo anything.
bool keeps_release(const playbook::Steps& steps);

// Returns whether the node is already running the new version although the run has not upgraded it
// yet. This happens when an evicted Pod is recreated from the StatefulSet's updated Pod template,
// or when systemd restarts a server that shares its binary with an upgraded server.
bool is_ahead(const RunState& state, const std::string& node, const cluster::Snapshot& now);

// Returns the members to roll back, most recently changed first.
std::vector<std::string> nodes_to_roll_back(const RunState& state,
                                            const cluster::Snapshot& now = {});

// Sorts `nodes` into rollback order: partly changed or stopped nodes first, and the JetStream meta
// leader last (invariant I9). Pods follow plan/pod_order.h instead.
void sort_for_rollback(std::vector<std::string>& nodes,
                       const plan::Plan& plan,
                       const RunState& state,
                       const cluster::Snapshot& now);

// Returns whether the cluster still has changes made by this run, or by an unfinished run that this
// run took over.
bool changed_the_cluster(const RunState& state);

}  // namespace run
