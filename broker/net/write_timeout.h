// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace broker {

// What happens to a peer that accepted only part of its pending output before the write deadline. A
// peer that accepted nothing is always closed. Default: close for clients, retry for other servers.
// Source: nats-server 2.12 server/client.go (WriteTimeoutPolicy)
enum class WriteTimeout : std::uint8_t { close, retry };

// Returns the policy name used in config files and /varz, or an empty string for the default.
constexpr std::string_view to_string(const std::optional<WriteTimeout>& timeout) {
  if (!timeout) return "";
  return *timeout == WriteTimeout::close ? "close" : "retry";
}

}  // namespace broker
