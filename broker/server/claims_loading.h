// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "broker/accounts/account.h"
#include "broker/accounts/operator_accounts.h"
#include "broker/server/options.h"

#include <vector>

// Loads the claims that a server in operator mode needs without a login. The first three functions may block
// on the resolver, so do not call them on a worker.
namespace broker {

// Loads the system account. If the resolver can receive its claims later, it starts without them.
base::Result<void> find_system_account(AccountTable& accounts,
                                       const Options& options,
                                       OperatorAccounts& trusted);

// Fetches the unknown claims of the accounts from which `account` imports. Failures are logged.
void find_exporters(AccountTable& accounts, const Account& account, OperatorAccounts& trusted);

// Updates the claims of all accounts in use, and removes those that the resolver no longer has.
// Source: nats-server server/reload.go (reloadAuthorization)
void reload_claims(AccountTable& accounts, OperatorAccounts& trusted);

// Returns the rules of every account that has claims.
std::vector<AccountRules> claimed_rules(AccountTable& accounts);

}  // namespace broker
