// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/failure.h"
#include "run/node_phase.h"

#include <array>
#include <optional>
#include <string>
#include <string_view>

// Decides how a run responds to a failed step (invariants I35 and I38). Restarting a server on its
// old version is itself a risk, so it takes evidence against the change on that very server. Slowness,
// silence and the fault of a peer are not evidence. Everything that affects the response is part of
// the Incident, so the logged decision is the one that is carried out. docs/how-to/troubleshoot.md
// shows the same table. No I/O.
namespace run {

using actions::Evidence;
using actions::Progress;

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
  bool can_roll_back = true;      // false if a rollback would undo nothing
  StepState step = StepState::revertible;
  Progress progress = Progress::incomplete;
  std::optional<NodePhase> phase = {};  // of the step's server, if that is a member
  // A peer of the step's server is unavailable without having crashed, or has no route.
  bool has_faulty_peer = false;
  bool is_needed_for_quorum = false;  // the step's server; determined only before a revert
  bool is_evidence_stored = false;    // by a natsctl that was killed, so it may be outdated
  bool is_aborting = false;
  bool is_starting = false;  // natsctl has only stopped waiting for a server to start

  // A step is repeated if it was disturbed, and nothing else here forbids that.
  bool is_disturbed = false;  // a server was recovering, restarting or cut off during the step
  bool has_waited = false;    // see actions::Failure
  bool is_repeatable = true;  // false for a command, the preflight checks, and a second attempt
  bool is_connection_lost = false;
};

// After all responses but `wait` and `proceed`, the run stops, unless it is being aborted.
enum class Response {
  wait,       // until the cluster is healthy, and then repeat the step
  proceed,    // with the abort or rollback, and leave the step as it is
  pause,      // leave everything as it is
  back_out,   // undo the incomplete change of the step's server, but stop no running server
  revert,     // restore the previous version or config of the step's server
  roll_back,  // revert all changed servers
  abort,      // undo what the run has added to the cluster, and end it
};

Response response_to(const Incident& incident);

// The names in the log and the journal, in the order of the enumerators.
constexpr auto names_of(Response) {
  return std::to_array<std::string_view>(
      {"wait", "proceed", "pause", "back-out", "revert", "roll-back", "abort"});
}

constexpr auto names_of(Evidence) {
  return std::to_array<std::string_view>({"none",
                                          "exited",
                                          "change-rejected",
                                          "failed-health-check",
                                          "cannot-rejoin",
                                          "crashed",
                                          "clients-missing",
                                          "inconclusive",
                                          "regression",
                                          "target-rejected"});
}

constexpr auto names_of(Progress) {
  return std::to_array<std::string_view>({"incomplete", "pending", "start-failed", "applied"});
}

// Describes the incident and the response for the log.
std::string describe_decision(const Incident& incident);

}  // namespace run
