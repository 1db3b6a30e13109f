// SPDX-License-Identifier: Apache-2.0
#include "nats/route_log.h"

#include "base/text.h"

#include <algorithm>
#include <string_view>
#include <vector>

namespace nats {

namespace {

// Returns MESSAGE of each line "… 127.0.0.1:6222 - rid:4 - MESSAGE".
std::vector<std::string> route_messages(const std::string& log) {
  constexpr std::string_view kSeparator = " - ";
  std::vector<std::string> messages;
  for (const auto& line : base::split(log, '\n')) {
    // Match only the first separator, since clients can inject text later in a log line.
    const auto id = line.find(kSeparator);
    if (id == std::string::npos || id != line.find(" - rid:")) continue;
    if (const auto at = line.find(kSeparator, id + 1); at != std::string::npos)
      messages.push_back(line.substr(at + kSeparator.size()));
  }
  return messages;
}

}  // namespace

std::string find_route_rejection(const std::string& log) {
  std::string rejection;
  for (const auto& message : route_messages(log)) {
    const bool is_tls_failure =
        message.starts_with("TLS route handshake error") &&
        (message.contains("certificate") || message.contains("remote error"));
    if (is_tls_failure || message.starts_with("Route Error 'Authorization"))
      rejection = message.substr(0, message.find(" (CN="));
  }
  return rejection;
}

int count_routes_closed_by_peer(const std::string& log) {
  return static_cast<int>(
      std::ranges::count_if(route_messages(log), [](const std::string& message) {
        return message.starts_with("Router connection closed: Read Error") ||
               message.starts_with("Router connection closed: Write Error");
      }));
}

}  // namespace nats
