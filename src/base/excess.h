// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace base {

// Saturating subtraction: returns `value - other`, or zero if `other` is larger.
constexpr std::uint64_t excess(std::uint64_t value, std::uint64_t other) {
  return value > other ? value - other : 0;
}

}  // namespace base
