// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

namespace base {

// Returns the CRC-32C (Castagnoli) checksum defined in RFC 3720, e.g. e3069283 for "123456789".
std::uint32_t crc32c(std::string_view bytes);

}  // namespace base
