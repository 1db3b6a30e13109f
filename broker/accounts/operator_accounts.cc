// SPDX-License-Identifier: Apache-2.0
#include "broker/accounts/operator_accounts.h"

#include "broker/log/log.h"
#include "nats/nkey.h"

#include <algorithm>

namespace broker {

namespace {

using base::Error;
using base::ErrorCode;

// Min interval between two fetches of the same account.
// Source: nats-server server/server.go (updateAccount)
constexpr std::chrono::seconds kMinClaimsAge{1};

}  // namespace

bool OperatorRules::trusts(const std::string& key) const {
  return std::ranges::contains(trusted_keys, key);
}

OperatorAccounts::OperatorAccounts(OperatorRules rules,
                                   AccountTable& accounts,
                                   std::shared_ptr<AccountResolver> resolver,
                                   Now now)
    : rules_(std::move(rules)),
      accounts_(accounts),
      resolver_(std::move(resolver)),
      now_(std::move(now)) {}

std::int64_t OperatorAccounts::now_seconds() const {
  return std::chrono::floor<std::chrono::seconds>(now_().time_since_epoch()).count();
}

base::Result<std::shared_ptr<const KnownClaims>> OperatorAccounts::verify(
    const std::string& key, const std::string& token) const {
  AccountClaims claims = TRY(decode_account(token));
  const Error invalid(ErrorCode::invalid, "account validation failed");
  if (!rules_.trusts(claims.claims.issuer)) return invalid;
  if (check(claims, now_seconds()).block(true)) return invalid;
  if (claims.claims.subject != key) return invalid;
  auto known = std::make_shared<KnownClaims>();
  known->own_key_signs = !std::ranges::contains(rules_.strict_keys, claims.claims.issuer);
  known->claims = std::move(claims);
  known->token = token;
  known->updated = now_();
  return std::shared_ptr<const KnownClaims>(std::move(known));
}

base::Result<Account*> OperatorAccounts::look_up(const std::string& key, Fetch fetch) {
  Account* account = accounts_.find(key);
  const auto known = account != nullptr ? account->claims() : nullptr;
  if (known != nullptr && !known->claims.is_expired(now_seconds())) return account;
  if (known != nullptr && now_() - known->updated < kMinClaimsAge) {
    return Error(ErrorCode::invalid, "account expired");
  }

  if (resolver_ == nullptr) return Error(ErrorCode::not_found, "account missing");
  if (!nats::is_nkey(key, nats::NkeyKind::account)) {
    return Error(ErrorCode::invalid, "will only fetch valid account keys");
  }
  const bool is_cached = fetch == Fetch::cached_only;
  const auto token = is_cached ? resolver_->load_cached(key) : resolver_->fetch(key);
  if (!token) {
    if (token.error().code != ErrorCode::timeout || !is_cached) {
      log::warn("Account fetch failed: {}", token.error().what);
    }
    return token.error();
  }

  if (account == nullptr) {
    TRY(verify(key, *token));  // do not create accounts for invalid claims
    account = &accounts_.add(key);
  }
  TRY(update(*account, *token));
  look_up_exporters(*account, fetch);
  return account;
}

// Looks up the accounts that `account` imports from. Unavailable accounts are fetched on demand.
void OperatorAccounts::look_up_exporters(const Account& account, Fetch fetch) {
  const auto known = account.claims();
  for (const ClaimedImport& import : known->claims.imports) {
    const Account* exporter = accounts_.find(import.account);
    if (exporter != nullptr && exporter->claims() != nullptr) continue;
    if (const auto found = look_up(import.account, fetch); !found) {
      log::debug("Can't locate account [{}] for import of [{}]: {}",
                 import.account,
                 import.subject,
                 found.error().what);
    }
  }
}

base::Result<void> OperatorAccounts::update(Account& account, const std::string& token) {
  const std::lock_guard lock(mutex_);
  const auto previous = account.claims();
  if (previous != nullptr && previous->token == token) return {};
  account.set_claims(TRY(verify(account.name(), token)));
  log::debug("Updating account claims: {}/{}", account.name(), account.name_tag());
  if (changed_) changed_(account);
  return {};
}

void OperatorAccounts::retire(Account& account) {
  const std::lock_guard lock(mutex_);
  const auto known = account.claims();
  if (known == nullptr) return;
  log::debug("Disable account {} due to remove", account.name());
  auto expired = std::make_shared<KnownClaims>(*known);
  expired->claims.claims.expires = 1;
  expired->updated = now_();
  account.set_claims(std::move(expired));
  if (changed_) changed_(account);
}

void OperatorAccounts::bootstrap(Account& account) {
  if (account.claims() != nullptr) return;
  auto known = std::make_shared<KnownClaims>();
  known->claims.claims.subject = account.name();
  known->claims.claims.issuer = rules_.trusted_keys.front();
  ClaimedLimits& limits = known->claims.limits;
  limits.subscriptions = limits.payload = limits.data = kNoLimit;
  limits.connections = limits.leaf_connections = kNoLimit;
  limits.imports = limits.exports = kNoLimit;
  known->updated = now_();
  account.set_claims(std::move(known));
}

}  // namespace broker
