// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace platform {

// Extracts the version from the output of `nats-server -v`: "nats-server: v2.10.27" -> "2.10.27".
// Returns an empty string if the format is not recognized.
std::string parse_version_output(const std::string& output);

}  // namespace platform
