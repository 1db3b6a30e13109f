// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "broker/accounts/account.h"
#include "broker/accounts/account_resolver.h"

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

// Accounts in operator mode, where each account is defined by an operator-signed JWT.
// Source: nats-server server/server.go (lookupAccount, verifyAccountClaims), server/accounts.go
namespace broker {

// The trusted operators. Plain data.
struct OperatorRules {
  // Keys that may sign accounts; empty: no operator mode.
  std::vector<std::string> trusted_keys = {};
  // Subset of trusted_keys: operators that require signing keys.
  std::vector<std::string> strict_keys = {};
  // The only accounts whose users may connect; empty: all.
  std::vector<std::string> pinned_accounts = {};

  std::string default_sentinel = {};  // user JWT for clients without one

  bool enabled() const { return !trusted_keys.empty(); }

  bool trusts(const std::string& key) const;

  bool operator==(const OperatorRules&) const = default;
};

// Looks up accounts and verifies their JWTs. Thread-safe; a lock serializes updates to claims.
class OperatorAccounts {
 public:
  using Now = std::function<base::WallTime()>;

  OperatorAccounts(OperatorRules rules,
                   AccountTable& accounts,
                   std::shared_ptr<AccountResolver> resolver,
                   Now now);

  enum class Fetch { cached_only, allow_blocking };

  // Returns the account with this public key and valid claims. Fetches the claims if they are
  // unknown or expired. Fails with the error code `timeout` if that would block and `fetch` is
  // cached_only.
  base::Result<Account*> look_up(const std::string& key, Fetch fetch);

  // Verifies a JWT and replaces the account's claims. Does nothing if the JWT is unchanged.
  base::Result<void> update(Account& account, const std::string& token);

  // Expires the account's claims: its clients are disconnected, and new ones are rejected until the
  // account has a new JWT.
  void retire(Account& account);

  // Sets provisional claims for an account whose JWT is not yet known: signed by the operator,
  // without limits; the account's identity key may sign users. Does nothing if the account has
  // claims.
  void bootstrap(Account& account);

  // Sets the function that is called after each change of an account's claims, on the thread that
  // changes them. Must be called before other threads use this object.
  void set_change_listener(std::function<void(Account&)> listener) {
    changed_ = std::move(listener);
  }

  const OperatorRules& rules() const { return rules_; }

  AccountResolver* resolver() const { return resolver_.get(); }

  // Counts clients rejected because their account is not pinned.
  void count_pinned_account_failure() { ++pinned_account_failures_; }

  std::int64_t pinned_account_failures() const { return pinned_account_failures_; }

  // Copies the failure count from `previous`, the instance being replaced by a config reload.
  void inherit_counters(const OperatorAccounts& previous) {
    pinned_account_failures_ = previous.pinned_account_failures();
  }

  std::int64_t now_seconds() const;

  base::WallTime now() const { return now_(); }

 private:
  void look_up_exporters(const Account& account, Fetch fetch);
  base::Result<std::shared_ptr<const KnownClaims>> verify(const std::string& key,
                                                          const std::string& token) const;

  const OperatorRules rules_;
  AccountTable& accounts_;
  const std::shared_ptr<AccountResolver> resolver_;
  const Now now_;
  std::function<void(Account&)> changed_;
  std::atomic<std::int64_t> pinned_account_failures_{0};
  std::mutex mutex_;  // serializes changes of claims
};

}  // namespace broker
