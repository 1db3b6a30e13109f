// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"

#include <compare>
#include <optional>
#include <string>
#include <string_view>

namespace canary {

// The per-account subject on which servers publish every JetStream API response, as long as there
// is a subscriber. Pull requests, direct gets and publishes are not included.
// Source: nats-server server/jetstream_api.go, sendAPIResponse.
inline constexpr const char* kApiAdvisorySubject = "$JS.EVENT.ADVISORY.API";

// The key by which similar requests are grouped. It omits the consumer name, which is often
// generated.
struct RequestKind {
  std::string account;
  std::string application;  // cluster::application_name()
  std::string operation;    // "STREAM.INFO"
  std::string stream;       // empty if the operation has none

  auto operator<=>(const RequestKind&) const = default;  // NOLINT(modernize-use-nullptr)
};

// One JetStream API request and its outcome. Payloads may contain user data and are not stored.
struct ApiCall {
  RequestKind kind;
  std::string server;   // the server that responded
  base::WallTime time;  // by that server's clock
  int error_code = 0;   // 0: the request succeeded
  std::string error = {};
  // The stream or consumer exists with a different config. That is routine, unless natsctl has
  // changed the config.
  bool is_conflict = false;
};

// Parses a JetStream API advisory. Returns nullopt for requests from natsctl or the servers
// themselves, and for routine errors that do not indicate a regression: "not found",
// exhausted limits and elections. The input is untrusted, since any client in the account can
// publish it.
std::optional<ApiCall> parse_api_advisory(const std::string& account, std::string_view advisory);

}  // namespace canary
