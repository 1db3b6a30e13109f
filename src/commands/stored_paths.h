// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/stored_target.h"
#include "findings/finding.h"
#include "plan/plan.h"
#include "playbook/step.h"
#include "run/event.h"

#include <filesystem>
#include <map>

// The directories and files on this host that a stored run names. During a pause, a temporary one may
// be deleted, and another user may create it again. A run therefore records who else could write each
// of them when the operator chose it, and later trusts nobody besides those.
namespace commands {

// Whether it matters that another user may create a path that does not exist.
enum class IfMissing { harmless, unsafe };

using Paths = std::map<std::filesystem::path, IfMissing>;

// Returns the absolute paths that the run would use: its working directory, the paths in its
// variables, plan and options, and whatever may be a file in its commands.
Paths paths_of_run(const StoredTarget& target,
                   const plan::Plan& plan,
                   const playbook::Steps& steps,
                   const run::RunControls& controls);

// Returns whether check_writers() finds nothing for this path.
bool is_trusted(const StoredTarget& target, const std::filesystem::path& path);

void record_writers(StoredTarget& target, const Paths& paths);

// Returns a risk for each of the paths that someone can write who is not recorded for it.
findings::Findings check_writers(const StoredTarget& target, const Paths& paths);

}  // namespace commands
