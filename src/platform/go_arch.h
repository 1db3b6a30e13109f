// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace platform {

// Converts an architecture name to the one used in nats-server release archives (Go's name, plus
// the version for 32-bit ARM): "x86_64" -> "amd64", "armv7l" -> "arm7".
std::string go_arch(const std::string& architecture);

}  // namespace platform
