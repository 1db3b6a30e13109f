// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace base {

// Returns who runs this process: "alice@laptop", and behind sudo "alice@laptop (as root)".
std::string user_at_host();

}  // namespace base
