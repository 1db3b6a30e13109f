// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/execution.h"

namespace run {

enum class GoAhead {
  at_once,
  after_waiting,  // what was known about the cluster is outdated
  stop_requested,
};

// Waits for an approval (--approve), and then while a command holds the run (--hold-while). It waits
// only before the first change of a member, so no server is kept down (I7). Recovery and rollback do
// not call it. The leases are renewed meanwhile. A signal, the deadline or a request ends the wait.
//
// After a wait, the member's steps begin again, so its gates are evaluated afresh (I1).
// Errors are those of the journal.
base::Result<GoAhead> wait_for_go_ahead(Execution& run, const playbook::Step& next);

}  // namespace run
