// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/exit_code.h"
#include "run/run_state.h"

#include <string>

// The status of a run, and the wording shared by the terminal, the web page and chat notifications.
// No I/O.
namespace run {

// The status of a run as shown to users. `waiting` means waiting for approval, and `held` means
// blocked by --hold-while. `killed` means that the run has no final event and no process is
// executing it.
enum class Status {
  running,
  waiting,
  held,
  paused,
  killed,
  succeeded,
  aborted,
  rolled_back,
  failed
};

// Returns the status of a stopped run. A failed run may still be resumable.
Status status_of(Reason reason);

// Returns whether the run ended with a complete rollback, either on request or after a failure.
bool is_rolled_back(Reason reason);

// Returns the status of any run. `is_active` is true if a process is executing the run.
Status status_of(const RunState& state, bool is_active);

std::string word_for(Status status);            // "on hold", "failed"
std::string subject_of(const RunState& state);  // "The upgrade of prod to 2.10.27"
std::string predicate_for(Status status);       // "is on hold", "failed"

}  // namespace run
