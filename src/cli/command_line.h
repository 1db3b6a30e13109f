// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cli/command.h"

namespace cli {

// Parses the command line, runs the command and returns its exit code. If the command line is
// invalid, prints a usage hint and returns 2.
int run_command_line(int argc, char** argv, const base::Interrupt& interrupt);

}  // namespace cli
