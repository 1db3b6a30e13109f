// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace base {

// Returns the value of an environment variable, or an empty string if it is not set. Thread-safe,
// because natsctl never modifies its environment.
std::string environment_variable(const char* name);

}  // namespace base
