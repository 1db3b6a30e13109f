// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/exit_code.h"
#include "run/run_state.h"

#include <string>

// The status of a run, and the words for it that the terminal, the page and the chat share. Pure.
namespace run {

// `waiting` is for an approval. `killed`: the run has no ending, and no process executes it.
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

// Returns the status of a run that has stopped. One that has failed may still be resumable.
Status status_of(Reason reason);

// `is_active`: a process executes the run.
Status status_of(const RunState& state, bool is_active);

std::string word_for(Status status);            // "on hold", "failed"
std::string subject_of(const RunState& state);  // "The upgrade of prod to 2.10.27"
std::string predicate_for(Status status);       // "is on hold", "failed"

}  // namespace run
