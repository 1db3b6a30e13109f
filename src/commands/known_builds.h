// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/review.h"
#include "run/run_state.h"

#include <string>

// A rollback, and a resume on another machine, name only a version. These functions give each server
// the build of that version that its own history knows, which may be a custom one (invariant I47). They do
// nothing for other commands, or if the operator has supplied a binary or an image. Read-only.
namespace commands {

// Sets Node::release for the members whose build is available: as the image that they ran, in their
// executor.dir, or in that of another operator on this machine.
void use_known_builds(Session& session);

// The same for the session of a stored run, whose plan does not have these releases.
void use_known_builds(Session& session, const run::RunState& state);

// Returns a risk for each server that may get another build than the one that is known.
findings::Findings check_known_builds(const Session& session, const Review& review);

// Says what use_known_builds() has found, for the overview. Empty if that is nothing.
std::string describe_known_builds(const Session& session);

}  // namespace commands
