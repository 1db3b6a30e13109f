// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <functional>
#include <string>

namespace platform {

// Runs a shell script with access to the server's files and returns its standard output.
using RunScript = std::function<base::Result<std::string>(const std::string&)>;

// Reads a binary file in chunks, for files that exceed the output limit of a single command. `cat`
// is a shell command that prints the file.
base::Result<std::string> read_in_chunks(const RunScript& run, const std::string& cat);

}  // namespace platform
