// SPDX-License-Identifier: Apache-2.0

// A repeated command, such as the retry of a CI job, must not turn a failed run into a success.
#include "checks/check_previous_run.h"

#include <fmt/format.h>

namespace checks {

namespace {

const findings::Kind kUnfinishedRun(
    {.id = "unfinished-run",
     .severity = findings::Severity::risk,
     .why = "A new run does not complete or undo the work of that run.",
     .explanation =
         "An earlier upgrade of these servers stopped in the middle of a node, has streams with "
         "additional replicas, or failed its final verification. `natsctl resume` continues it, "
         "and `natsctl abort` cleans up after it.\n\n"
         "Accept this risk only if both fail. The new run then abandons the earlier one, which "
         "can no longer be resumed."});

}  // namespace

findings::Findings check_previous_run(const Input& input) {
  if (!input.previous_run) return {};
  const auto& run = *input.previous_run;
  findings::Findings found;
  if (!run.pending_work.empty()) {
    const auto* sample = input.now.find(run.node_in_progress);
    const bool is_down = sample != nullptr && !sample->varz;
    found.push_back(kUnfinishedRun.at(
        run.id,
        fmt::format("That run {}{}.", run.pending_work, is_down ? ", which is down" : ""),
        "Continue it with natsctl resume, or end it with natsctl abort."));
  }
  return found;
}

}  // namespace checks
