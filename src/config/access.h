// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/server_config.h"
#include "nats/monitoring.h"

#include <optional>
#include <string>
#include <vector>

// Compares whom configs admit. Each server enforces its own users and permissions. Pure.
namespace config {

// Returns how `b` differs from `a` in authentication and authorization, without secrets: "user 'bob'
// has different permissions", "accounts differs". Ignores the order of users and subjects, and
// what is specific to a host, such as TLS files. Empty if they are equivalent.
std::vector<std::string> access_differences(const ServerConfig& a, const ServerConfig& b);

std::string account_of(const nats::ConnInfo& client);

// Returns the account that these logins give a connected client; nothing if they reject it.
std::optional<std::string> next_account(const nats::ConnInfo& client, const Logins& logins);

}  // namespace config
