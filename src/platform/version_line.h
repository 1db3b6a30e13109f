// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace platform {

// Returns the version in the output of `nats-server -v`: "nats-server: v2.10.27" -> "2.10.27".
// Empty if the output has another format.
std::string version_in(const std::string& output);

}  // namespace platform
