// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/server_config.h"
#include "nats/monitoring.h"

#include <optional>
#include <string>
#include <vector>

// Compares the authentication and authorization settings of server configs. No I/O.
namespace config {

// Describes how `b` differs from `a` in authentication and authorization, for example "user 'bob'
// has different permissions". The descriptions never contain secrets. Ignores the order of users
// and subjects, and host-specific values such as TLS files and salted hashes. Returns an empty list
// if the configs are equivalent.
std::vector<std::string> access_differences(const ServerConfig& a, const ServerConfig& b);

// Returns the settings that decide which clients and leaf nodes a server accepts, with their secrets.
std::string access_text(const ServerConfig& config);

// Returns what the config's secrets are used for, such as "client authentication", "routes" or
// "stored streams".
std::vector<std::string> protected_by_secrets(const ServerConfig& config);

// Returns whether the config's main client authentication settings (ServerConfig::client_auth())
// apply to this connection. Returns false if the connection never authenticated (such as a load
// balancer health check), or if its listener has separate authentication settings.
bool uses_client_auth(const nats::ConnInfo& client, const ServerConfig& config);

// Returns the account that a connected client would be placed in under these settings, or nullopt
// if the client would be rejected.
std::optional<std::string> next_account(const nats::ConnInfo& client,
                                        const AuthSettings& auth_settings);

// Returns whether clients can use the global account without credentials or restrictions. This is
// also true if the config defines only the system account, although the server then reports
// auth_required. Source: nats-server server/server.go, configureAccounts.
bool is_open(const ServerConfig& config);

}  // namespace config
