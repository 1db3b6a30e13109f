// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/units.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// Readers for the values that users type. Options, plan keys and environment variables all use these
// and plan/values.h, so that they accept the same text. Errors have ErrorCode::invalid, quote the
// text, and leave it to the caller to name the option or key.
namespace base {

// "a, b,,c" -> "a", "b", "c".
std::vector<std::string> read_list(std::string_view text);

// true, yes, on, y and 1, or their opposites, in any case.
Result<bool> read_boolean(std::string_view text);

// Like parse_duration(), but allows blanks, as in "1m 30s" or "30 s", and no negative value.
Result<nanoseconds> read_duration(std::string_view text);

// Returns bytes: "512MiB", "1.5 GiB", "4096". As in a server config, K, M, G and T are powers of
// 1000, and both KB and KiB are powers of 1024.
Result<std::uint64_t> read_size(std::string_view text);

}  // namespace base
