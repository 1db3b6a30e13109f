// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace base {

// Returns by how much `value` exceeds `other`, and zero if it does not.
constexpr std::uint64_t excess(std::uint64_t value, std::uint64_t other) {
  return value > other ? value - other : 0;
}

}  // namespace base
