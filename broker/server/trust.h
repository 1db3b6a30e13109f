// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/server/options.h"

#include <string>
#include <vector>

namespace broker {

// Validates operator mode settings, reporting the same errors in the same order as nats-server.
// Source: nats-server server/jwt.go (validateTrustedOperators)
base::Result<void> validate_trust(const Options& options);

// Returns the startup log lines that describe trusted operators and preloaded accounts.
std::vector<std::string> trust_lines(const TrustOptions& trust);

struct PreloadIssues {
  std::string account = {};
  Issues issues = {};
};

// The preloaded accounts whose claims are invalid at `now`.
std::vector<PreloadIssues> preload_issues(const TrustOptions& trust, std::int64_t now);

}  // namespace broker
