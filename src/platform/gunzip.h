// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>

namespace platform {

// Returns the content of a gzip file; empty if it is damaged, or much larger than `max_size` bytes. Pure.
std::string gunzip(const std::string& archive, std::size_t max_size);

}  // namespace platform
