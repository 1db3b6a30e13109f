// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/between_hops.h"
#include "commands/execute_run.h"
#include "commands/rehearsal_offer.h"

#include <string>
#include <variant>

namespace commands {

// The confirmation and rehearsal options from the command line.
struct PromptOptions {
  bool yes = false;
  Rehearse rehearse = nullptr;
  bool must_rehearse = false;
  findings::Findings inherited =
      {};  // of an earlier attempt or hop; the checks cannot reproduce them
  std::string network_advice = {};  // why the temporary node may have failed to join
  std::string resumed_by = {};      // who continues a path that has stopped between two hops
};

// A run, or the exit code if it was not started. Only a later hop of a path yields a PathStop.
using Hop = std::variant<RunSummary, int, PathStop>;

// Upgrades the cluster to the first version on its path: plan, check, confirm, run. Starts over at
// most twice: when a download has been confirmed, and when the temporary node cannot join.
Hop run_next_hop(Session& session, PromptOptions prompt, RunOptions options);

}  // namespace commands
