// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/execution.h"

namespace run {

enum class WaitResult {
  at_once,
  after_waiting,  // the known cluster state is now stale
  stop_requested,
};

// Returns whether the run changes the cluster as a whole, like a repair, instead of one member at a
// time. Such a run waits for approval and holds before its preflight checks, and for holds also
// before it retires a server.
bool waits_before_first_step(const playbook::Steps& steps);

// Returns whether `step` is the canary analysis of a restarted server, and an approval or a soak will
// follow before the next member is changed.
bool is_on_trial(const RunState& state, const playbook::Step& step);

// If `next` has to wait for the approval of a member, returns the completed step that moves clients
// to that member.
std::optional<playbook::Step> find_trial_before(const Execution& run, const playbook::Step& next);

// Waits for operator approval (--approve), and then for any hold to be released (--hold-while).
// Waits only before a member's first change, so that no server is kept down (invariant I7), and is never
// called during recovery or rollback. Leases are renewed while waiting. A signal, the deadline or a
// control request ends the wait.
//
// After a wait, the member's steps start over, so its health gates are evaluated again (invariant I1). Fails
// only if the journal cannot be written.
base::Result<WaitResult> wait_for_approval_and_hold(Execution& run, const playbook::Step& next);

}  // namespace run
