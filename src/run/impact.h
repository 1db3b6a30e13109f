// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/flow_watch.h"
#include "findings/finding.h"
#include "gates/rejoin_watch.h"
#include "run/run_state.h"

#include <string>
#include <vector>

// Describes the impact on applications when a run stops, and how to resolve it (invariant I32). No I/O.
namespace run {

struct ImpactEvidence {
  Reason reason = Reason::internal_error;
  std::vector<std::string> risks = {};  // risks that must be accepted to continue
  std::vector<cluster::Stall> stalls = {};
  gates::Lag lag = {};  // replica lag at the last health gate
  std::vector<std::string> unresponsive_members = {};
  bool is_rollback_blocked = false;
};

// Returns two sentences: the current impact on applications, and whether resuming or rolling back
// will fix it. If there is no impact, returns one sentence saying so for a failed run, and none for
// other runs.
std::vector<std::string> describe_impact(const RunState& state, const ImpactEvidence& evidence);

// Returns an informational finding for each stream whose upgraded replicas cannot reach its
// replicas on the old version. Recording these findings lets the run continue even though those
// streams lose quorum. The result is empty unless the operator accepted a known incompatibility
// that causes this problem only until all servers are upgraded.
findings::Findings note_split(const RunState& state, const gates::Lag& lag);

// Returns the risks that health gates should ignore while a stream's replicas on the old and new
// versions cannot reach each other (see note_split()). Returns an empty list once the last server
// begins its restart, so that the final gates verify every stream.
std::vector<std::string> risks_of_split(const RunState& state);

}  // namespace run
