// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/history_entry.h"
#include "run/run_state.h"

// Derives the history entry of a run from its journal, so that the servers and the reports have the
// same facts. No I/O.
namespace run {

// Includes the part of the change that other runs have made (RunState::handover).
// While the run is active, its servers are all that it may change. Once it has stopped, or is about to
// stop with `result`, they are those that it has touched.
HistoryEntry change_of(const RunState& state, std::optional<Reason> result = {});

// Returns whether the run belongs in the history: it has begun to change a member or its data, or has
// taken over a run that had.
bool belongs_in_history(const RunState& state);

}  // namespace run
