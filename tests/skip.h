// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdio>
#include <stdexcept>
#include <string>

namespace support {

// The exit code that ctest reports as "Skipped" (SKIP_RETURN_CODE in tests/CMakeLists.txt).
inline constexpr int kSkipped = 77;

inline std::atomic<bool> has_skipped = false;

// Records that the running test lacks a privilege or a tool for some or all of its assertions. It
// then counts as skipped, not as passed. A failed assertion still makes it fail.
//
//   if (!disk) return support::skip("only root may mount a disk");
inline void skip(const std::string& reason) {
  std::fprintf(stderr, "skipped: %s\n", reason.c_str());
  has_skipped = true;
}

inline constexpr const char* kSkipPrefix = "skipped: ";

// Like skip(), but also ends the test. For helpers that cannot return from it.
[[noreturn]] inline void skip_rest(const std::string& reason) {
  has_skipped = true;
  throw std::runtime_error(kSkipPrefix + reason);
}

}  // namespace support
