// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

// Decides how a run responds to a failed step (invariants I35 and I38). Restarting a server on its
// old version is itself a risk, so it takes evidence against the change on that very server. Slowness,
// silence and the fault of a peer are not evidence. Everything that affects the response is part of
// the Incident, so the logged decision is the one that is carried out. docs/concepts/upgrades.md
// shows the same table. No I/O.
namespace run {

enum class Evidence {
  none,                 // a timeout, or an error that says nothing about the change
  disturbed,            // a server was recovering, restarting or cut off during the step
  exited,               // the step's server has exited with the change
  change_rejected,      // the server or its platform refused to start or to load the config
  failed_health_check,  // see gates::GateResult::blames_change
  cannot_rejoin,        // see gates::Lag::cannot_rejoin()
  crashed,              // a server has crashed after its change was complete
  inconclusive,         // applications fail, but canary analysis cannot tell why
  regression,           // confirmed by canary analysis
};

// Whether stopping a server could interrupt the recovery of its JetStream store.
enum class StoreState {
  ready,
  recovering,
  unknown,  // the restarted server has a store, and does not respond
};

// What can be done about the effects of the failed step.
enum class StepState {
  revertible,
  applied,         // a reload or a start was requested, so undoing it counts as a revert
  not_revertible,  // its outcome is unknown, or it has already undone itself
  all_or_nothing,  // the run cannot continue from here
};

struct Incident {
  Evidence evidence = Evidence::none;
  StoreState store = StoreState::ready;
  // By policy.on_failure, or by an abort for the node in progress.
  bool is_rollback_requested = false;
  bool is_rollback_safe = false;  // determined only for `cannot_rejoin` and `regression`
  bool can_roll_back = true;      // false if a rollback would undo nothing, or add to the impact
  StepState step = StepState::revertible;
  bool has_faulty_peer = false;       // of the step's server, apart from those that have crashed
  bool is_needed_for_quorum = false;  // the step's server; determined only before a revert
};

// After all responses but the first, the run stops.
enum class Response {
  wait,       // until the cluster is healthy, and then repeat the step
  pause,      // leave everything as it is
  back_out,   // undo the incomplete change of the step's server, but stop no running server
  revert,     // restore the previous version or config of the step's server
  roll_back,  // revert all changed servers
  abort,      // undo what the run has added to the cluster, and end it
};

Response response_to(const Incident& incident);

// Describes the incident and the response for the log.
std::string describe_decision(const Incident& incident);

}  // namespace run
