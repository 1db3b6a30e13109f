// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// The payloads of the traffic probe, the test of the target and the rehearsal.
namespace probe {

inline constexpr std::size_t kMinMessageSize = 32;

// Generates a payload that is fully determined by `number` and `size`, so that corruption can be
// detected. `size` must be at least kMinMessageSize.
std::string make_message(std::uint64_t number, std::size_t size = kMinMessageSize);

// Returns the message number encoded in a payload from make_message(), or nullopt if the payload is
// corrupted.
std::optional<std::uint64_t> number_of(std::string_view message);

}  // namespace probe
