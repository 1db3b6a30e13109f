// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/review.h"

#include <string>
#include <vector>

// The checks of a rollback that is a new run, which compare it with the servers' history (invariant
// I47). run/rollback_checks.h checks the rollback of a run from its own journal. Read-only.
namespace commands {

// Returns the members whose config files the session's rollback restores: those that the reload has
// touched, including its failed attempts.
std::vector<std::string> servers_to_restore(const Session& session);

// Returns the later changes that the rollback would undo too, and the advisories of a version that is
// not known to have run on these servers. Returns nothing unless the session is a rollback.
findings::Findings check_rollback_run(const Session& session, const Review& review);

}  // namespace commands
