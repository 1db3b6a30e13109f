// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/history_entry.h"
#include "run/run_record.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

// Decides what `natsctl rollback CLUSTER` restores. No I/O.
namespace commands {

// Either a version or a config backup. Both are valid as part of a file name.
struct RollbackGoal {
  std::string version = {};
  bool is_upgrade = false;  // the rollback undoes a downgrade
  std::string config_backup = {};
  std::vector<std::string> backed_up = {};       // the members that must have that backup
  std::optional<run::HistoryEntry> change = {};  // absent if only the run record is known
};

// Returns the state before the last change of version or config. If that change is a rollback, returns
// its goal, so repeating the command never goes further back, or forward again. `running` has the
// version of each member, which is empty if it does not respond. Errors include the remedy.
base::Result<RollbackGoal> find_rollback_goal(const std::vector<run::HistoryEntry>& history,
                                              const std::optional<run::RunRecord>& unfinished,
                                              const std::map<std::string, std::string>& running);

}  // namespace commands
