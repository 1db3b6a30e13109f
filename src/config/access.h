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
// what is specific to a host, such as TLS files and salted hashes. Empty if they are equivalent.
std::vector<std::string> access_differences(const ServerConfig& a, const ServerConfig& b);

// Returns what the secrets in the config protect: "client logins", "routes", "stored streams".
std::vector<std::string> protected_by_secrets(const ServerConfig& config);

// Returns whether the config's logins() decide about this connection. They do not if it has not logged
// in, like the health check of a load balancer, or if its listener has logins of its own.
bool is_subject_to_logins(const nats::ConnInfo& client, const ServerConfig& config);

std::string account_of(const nats::ConnInfo& client);

// Returns the account that these logins give a connected client; nothing if they reject it.
std::optional<std::string> next_account(const nats::ConnInfo& client, const Logins& logins);

}  // namespace config
