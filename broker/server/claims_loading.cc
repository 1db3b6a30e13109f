// SPDX-License-Identifier: Apache-2.0
#include "broker/server/claims_loading.h"

#include "broker/accounts/claimed_rules.h"
#include "broker/log/log.h"

#include <chrono>

namespace broker {

base::Result<void> find_system_account(AccountTable& accounts,
                                       const Options& options,
                                       OperatorAccounts& trusted) {
  if (options.system_account.empty()) return {};
  auto found = trusted.look_up(options.system_account, OperatorAccounts::Fetch::allow_blocking);
  if (found) return {};
  const auto kind =
      options.trust.resolver ? options.trust.resolver->kind : ResolverSettings::Kind::memory;
  if (options.trust.operators.size() != 1 || kind == ResolverSettings::Kind::memory) {
    return std::move(found).error().in("error resolving system account");
  }
  trusted.bootstrap(accounts.system());
  return {};
}

void find_exporters(AccountTable& accounts, const Account& account, OperatorAccounts& trusted) {
  const auto claims = account.claims();
  if (claims == nullptr) return;
  for (const ClaimedImport& import : claims->claims.imports) {
    const Account* exporter = accounts.find(import.account);
    if (exporter != nullptr && exporter->claims() != nullptr) continue;
    const auto found = trusted.look_up(import.account, OperatorAccounts::Fetch::allow_blocking);
    if (!found) {
      log::error("Can't locate account [{}] for import of [{}] (err={})",
                 import.account,
                 import.subject,
                 found.error().what);
    }
  }
}

void reload_claims(AccountTable& accounts, OperatorAccounts& trusted) {
  AccountResolver* resolver = trusted.resolver();
  if (resolver == nullptr) return;
  resolver->reload();
  for (Account* account : accounts.all()) {
    if (account->claims() == nullptr) continue;
    const auto token = resolver->load_cached(account->name());
    if (!token && token.error().code == base::ErrorCode::timeout) continue;
    const bool is_valid = token && trusted.update(*account, *token);
    if (is_valid) continue;
    log::info("Reloaded: deleting account [{}]: \"{}\"",
              token ? "bad claims" : "removed",
              account->name());
    account->set_claims(nullptr);
  }
}

std::vector<AccountRules> claimed_rules(AccountTable& accounts) {
  const ClaimsLookup claims_of = [&](const std::string& name) {
    const Account* known = accounts.find(name);
    return known != nullptr ? known->claims() : nullptr;
  };
  const auto now = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
  std::vector<AccountRules> rules;
  for (const Account* each : accounts.all()) {
    const auto claims = each->claims();
    if (claims == nullptr) continue;
    rules.push_back(rules_of(claims->claims, claims_of, now));
    if (each == &accounts.system()) add_system_service_exports(rules.back());
  }
  return rules;
}

}  // namespace broker
