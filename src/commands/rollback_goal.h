// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "run/cluster_history.h"
#include "run/run_record.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

// Decides what a rollback restores if it is a new run, and on which servers. No I/O.
namespace commands {

// The version of each member, which is empty if it does not respond.
using RunningVersions = std::map<std::string, std::string>;

struct RollbackGoal {
  run::HistoryEntry change = {};
  // Empty to restore the change's config backup. Either is valid as part of a file name.
  std::string version = {};
  bool is_upgrade = false;             // the rollback undoes a downgrade
  std::vector<std::string> only = {};  // the members that get `version`; empty means all
};

// Returns whether a history entry's config backup is valid, and therefore safe as part of a path.
bool is_backup_id(const std::string& text);

// Returns the goal for undoing a change of version, on the servers that it touched.
base::Result<RollbackGoal> goal_before_upgrade(const plan::Plan& plan,
                                               const run::HistoryEntry& change,
                                               const RunningVersions& running);

// Returns the state before the last change of version or config. If that change is a rollback, returns
// its goal, so repeating the command never goes further back, or forward again. Errors include the
// remedy.
base::Result<RollbackGoal> find_rollback_goal(const plan::Plan& plan,
                                              const run::ClusterHistory& history,
                                              const std::optional<run::RunRecord>& unfinished,
                                              const RunningVersions& running,
                                              base::WallTime now);

// Returns the state before the change with that number, which must not be a rollback.
base::Result<RollbackGoal> find_goal_before(std::int64_t number,
                                            const plan::Plan& plan,
                                            const run::ClusterHistory& history,
                                            const RunningVersions& running);

}  // namespace commands
