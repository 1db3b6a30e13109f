// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

// Decides how a run responds to a failed step (invariant I35). Restarting a server on its old
// version is itself a risk, so it takes evidence against the change. Slowness and silence are not
// evidence, and the default is to pause. docs/concepts/upgrades.md shows the same table. No I/O.
namespace run {

enum class Evidence {
  none,                 // for example, a timeout
  recovering,           // the step timed out while a server was recovering or catching up
  exited,               // the process that the step started has exited
  change_rejected,      // the server or its platform refused to start or to load the config
  failed_health_check,  // see gates::GateResult::blames_change
  cannot_rejoin,        // see gates::Lag::cannot_rejoin()
  inconclusive,         // applications fail, but canary analysis cannot tell why
  regression,           // confirmed by canary analysis
};

// Whether stopping a server could interrupt the recovery of its JetStream store.
enum class StoreState {
  ready,
  recovering,
  unknown,  // the restarted server has a store, and does not respond
};

struct Incident {
  Evidence evidence = Evidence::none;
  StoreState store = StoreState::ready;
  bool is_rollback_requested =
      false;                      // by policy.on_failure, or by an abort for the node in progress
  bool is_rollback_safe = false;  // determined only for `cannot_rejoin` and `regression`
};

enum class Response {
  wait,       // until the recovery ends, and then repeat the step
  pause,      // and stop no running server
  revert,     // restore the previous version or config of the step's server, and then pause
  roll_back,  // revert all changed servers
};

Response response_to(const Incident& incident);

// Describes the incident and the response for the log.
std::string describe_decision(const Incident& incident);

}  // namespace run
