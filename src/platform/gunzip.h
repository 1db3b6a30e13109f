// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>

namespace platform {

// Decompresses gzip data. Returns an empty string if the data is corrupt or too large. `max_size`
// is checked between 256 KiB chunks, so the result may exceed it by up to one chunk.
std::string gunzip(const std::string& archive, std::size_t max_size);

}  // namespace platform
