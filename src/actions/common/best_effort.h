// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "cluster/raft_groups.h"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

// Best-effort steps make an upgrade smoother but are not required: adding replicas, moving leaders
// and rebalancing. They must never make an upgrade worse than a manual one (invariant I29):
//
// - Attempts and time are bounded (replicas.h), and the work stops at Context::deadline.
// - If one stream or consumer fails, the work continues with the others.
// - Failed changes are undone. The risk that the step was meant to avoid then stops the run, unless
//   the operator has accepted it. This works whatever the reason for the failure.
namespace actions {

using GroupKeys = std::set<std::string>;  // keys of cluster::RaftGroups

// The reason for each failure, keyed by stream or consumer. The reason does not include the name of
// the stream or consumer.
using Failures = std::map<std::string, std::string>;

struct BestEffortTask {
  std::string failure;  // prefix of the failure note, e.g. "not kept online"
  // Does the work and returns the groups that failed. Returns an error only for problems that are
  // not specific to a group, such as unavailable monitoring.
  std::function<base::Result<Failures>()> attempt;
  std::function<base::Result<void>(const GroupKeys&)> undo = nullptr;
  // Returns the risk, if any, to a stream or consumer for which this task failed. Leave this
  // callback unset if failure is always safe.
  std::function<std::optional<findings::Finding>(const cluster::RaftGroupView&,
                                                 const std::string& reason)>
      risk = nullptr;
};

// Runs the task and adds a note for each failure. Returns an error only in these cases:
// - The run is canceled.
// - The `undo` callback fails.
// - A failure creates a risk that the operator has not accepted.
// - The `attempt` callback returns an error and the task has a `risk` callback.
base::Result<void> run_best_effort(Context& context, const BestEffortTask& task);

// Formats group keys for a message, e.g. "APP/A, APP/B and 3 more".
std::string name_groups(const GroupKeys& keys);

// Adds one note per distinct failure reason, prefixed with `failure`.
void note_failures(const Context& context, const std::string& failure, const Failures& failures);

// Converts the first failure into an error. Use it for work that must succeed for every group.
base::Result<void> require_success(const base::Result<Failures>& failures);

template <class Map>
GroupKeys keys_of(const Map& by_key) {
  GroupKeys keys;
  for (const auto& entry : by_key)
    keys.insert(entry.first);
  return keys;
}

}  // namespace actions
