// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

namespace broker {

// Runs the server with the given version and arguments; returns the exit code.
int run_program(const char* version, const std::vector<std::string>& arguments);

}  // namespace broker
