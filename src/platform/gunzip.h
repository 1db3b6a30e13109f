// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>

namespace platform {

// Decompresses gzip data. Returns an empty string if the data is corrupt or expands to much more
// than `max_size` bytes.
std::string gunzip(const std::string& archive, std::size_t max_size);

}  // namespace platform
