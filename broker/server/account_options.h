// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/account_rules.h"
#include "broker/accounts/authenticator.h"
#include "broker/server/config_report.h"
#include "broker/server/options.h"

#include <optional>
#include <string>
#include <vector>

// Readers for the parts of the accounts block.
// Source: nats-server server/opts.go (parseAccounts, parseAccountExports, parseAccountMappings)
namespace broker {

// exports: [ { stream | service, accounts, response_type, threshold, latency, ... } ]
void read_exports(const nats::ConfigField& field, AccountRules& account, ConfigReport& report);

// imports: [ { stream | service: { account, subject }, prefix, to, share } ]
void read_imports(const nats::ConfigField& field, AccountRules& account, ConfigReport& report);

// mappings: { subject: destination | { ... } | [ { destination, weight, cluster } ] }
void read_mappings(const nats::ConfigField& field, AccountRules& account, ConfigReport& report);

// limits: { max_connections, max_subscriptions, max_payload, max_leafnodes }
void read_account_limits(const nats::ConfigField& field,
                         AccountRules& account,
                         ConfigReport& report);

// users: [ { user, password, permissions, ... } ], of an account or of the authorization block.
void read_users(const nats::ConfigField& field,
                const std::string& account,
                std::vector<User>& users,
                ConfigReport& report);

// Adds `users` to `options`; reports duplicates at the position of `block`.
void add_users(const std::vector<User>& users,
               const nats::ConfigField& block,
               Options& options,
               ConfigReport& report);

// auth_callout { issuer, account, auth_users, xkey, allowed_accounts }
std::optional<CalloutRules> read_callout(const nats::ConfigField& block, ConfigReport& report);

void apply_default_permissions(std::vector<User>& users,
                               const std::optional<PermissionRules>& defaults);

}  // namespace broker
