// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

namespace support {

// Returns the promtool of get-promtool. If that is missing, skips the test and returns nullopt.
std::optional<std::string> find_promtool();

}  // namespace support
