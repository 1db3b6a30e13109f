// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/system/setups/choices.h"

#include <string>

namespace setups {

// Returns the commands that the setups take turns to run, besides `status` and `upgrade`.
Words commands_in_rotation();

bool applies_to(const std::string& command, const Setup& setup);

// Starts the setup, and runs `status`, `upgrade` and `command` as an operator would who has never
// used natsctl. Prints each command with its output. Returns what went wrong, if anything.
// Throws if the setup itself does not start. For the requirements, see platform.h.
Words try_setup(const Setup& setup, const std::string& command);

}  // namespace setups
