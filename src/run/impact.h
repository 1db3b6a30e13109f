// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/failure.h"
#include "cluster/diagnosis.h"
#include "cluster/flow_tracker.h"
#include "findings/finding.h"
#include "run/run_state.h"

#include <string>
#include <vector>

// Describes the impact on applications when a run stops, and how to resolve it (invariant I32). No I/O.
namespace run {

struct ImpactEvidence {
  std::optional<actions::Failure> failure = {};  // of the step that stopped the run
  std::vector<cluster::Stall> stalls = {};
  std::vector<cluster::Diagnosis> problems = {};  // of the members, and then of the cluster
  cluster::Snapshot now = {};                     // for their symptoms
  std::string kept_for_quorum = {};               // a failed server that was not reverted
};

// Returns the cause, the remedy and the symptoms of each fault. Any further impact on applications
// follows in two sentences: one describes it, and the other says whether resuming or rolling back
// will fix it. If there is neither, a failed run gets one sentence to that effect, and any other run
// gets an empty list.
std::vector<std::string> describe_impact(const RunState& state,
                                         const Ending& ending,
                                         const ImpactEvidence& seen);

// Returns an informational finding for each stream whose replicas on the old and new versions
// cannot communicate. Recording these findings lets the run continue even though those streams lose
// quorum. This applies only if the operator has accepted a known incompatibility between the
// versions that clears once all servers are upgraded. Otherwise the result is empty.
findings::Findings note_split(const RunState& state, const gates::Lag& lag);

// Returns the risks that health gates should ignore while a stream's replicas on the old and new
// versions cannot reach each other (see note_split()). Returns an empty list once the last server
// begins its restart, so that the final gates verify every stream.
std::vector<std::string> risks_of_split(const RunState& state);

}  // namespace run
