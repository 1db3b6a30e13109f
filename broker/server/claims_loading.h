// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "broker/accounts/account.h"
#include "broker/accounts/operator_accounts.h"
#include "broker/server/options.h"

#include <vector>

// Loads the account claims that an operator-mode server needs outside of client authentication. All
// functions except claimed_rules() may block on the resolver, so do not call them on a worker.
namespace broker {

// Loads the system account. If its claims are missing but the resolver can receive them later, the
// server starts without them.
base::Result<void> find_system_account(AccountTable& accounts,
                                       const Options& options,
                                       OperatorAccounts& trusted);

// Fetches any missing claims for the accounts that `account` imports from. Failures are logged.
void find_exporters(AccountTable& accounts, const Account& account, OperatorAccounts& trusted);

// Updates the claims of all accounts in use, and removes those that the resolver no longer has.
// Source: nats-server server/reload.go (reloadAuthorization)
void reload_claims(AccountTable& accounts, OperatorAccounts& trusted);

// Returns the rules of every account that has claims.
std::vector<AccountRules> claimed_rules(AccountTable& accounts);

}  // namespace broker
