// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "run/run_state.h"

#include <optional>
#include <string>

// Drift detection: compares the cluster with the journal. No I/O.
namespace run {

// Describes the first node that was changed outside the run, or returns nullopt if there is none. A
// node has drifted if it reports a different server or cluster name, runs an unexpected version,
// or has been reverted. Unresponsive nodes are ignored, because the health gates cover them.
std::optional<std::string> find_drift(const plan::Plan& plan,
                                      const RunState& state,
                                      const cluster::Snapshot& now);

}  // namespace run
