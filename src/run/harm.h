// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/flow_watch.h"
#include "findings/finding.h"
#include "gates/rejoin_watch.h"
#include "run/run_state.h"

#include <string>
#include <vector>

// What applications suffer when a run stops, and which way ends it (I32). Pure.
namespace run {

struct HarmEvidence {
  Reason reason = Reason::internal_error;
  std::vector<std::string> risks = {};  // see Ending
  std::vector<cluster::Stall> stalls = {};
  gates::Lag lag = {};  // at the last gate
  std::vector<std::string> silent_members = {};
  bool is_rollback_blocked = false;
};

// Returns two sentences: what applications suffer now, and whether going on or going back ends it. If a
// run has failed without harm, one sentence says so. Other runs without harm get none.
std::vector<std::string> describe_harm(const RunState& state, const HarmEvidence& evidence);

// Returns a note for each stream without which the run goes on, once it has recorded them. It does that if
// the operator has accepted a rule by which the upgrade of the other servers ends the lag.
findings::Findings note_split(const RunState& state, const gates::Lag& lag);

// Returns the risks that the gates overlook because the run goes on through such a split. There are none
// once the last member has begun its restart, so that the last gates verify every stream.
std::vector<std::string> risks_of_split(const RunState& state);

}  // namespace run
