// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"

#include <compare>
#include <optional>
#include <string>
#include <string_view>

namespace canary {

// In each account, a server publishes every response of the JetStream API on this subject, as long as somebody subscribes.
// Pull requests, direct gets and publishes are not included. Source: nats-server server/jetstream_api.go, sendAPIResponse.
inline constexpr const char* kApiAdvisorySubject = "$JS.EVENT.ADVISORY.API";

// What makes two requests comparable. It omits the consumer, whose name is often generated.
struct RequestKind {
  std::string account;
  std::string application;  // cluster::application_name()
  std::string operation;    // "STREAM.INFO"
  std::string stream;       // empty if the operation has none

  auto operator<=>(const RequestKind&) const = default;  // NOLINT(modernize-use-nullptr)
};

// One request. Its payload and its response may contain user data, and are not kept.
struct ApiCall {
  RequestKind kind;
  std::string server;   // that responded
  base::WallTime time;  // by that server's clock
  int error_code = 0;   // 0: the request succeeded
  std::string error = {};
};

// Returns nothing for natsctl's and the servers' own requests, and for errors that say nothing about a release:
// "not found", conflicts, exhausted limits and elections. Any client of the account can publish such a message. Pure.
std::optional<ApiCall> parse_api_advisory(const std::string& account, std::string_view advisory);

}  // namespace canary
