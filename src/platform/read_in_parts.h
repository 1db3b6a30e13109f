// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <functional>
#include <string>

namespace platform {

// Runs a shell script where the server's files are, and returns its standard output.
using RunScript = std::function<base::Result<std::string>(const std::string&)>;

// Reads a binary file that is too large for the output of one command. `cat` is a command that prints it.
base::Result<std::string> read_in_parts(const RunScript& run, const std::string& cat);

}  // namespace platform
