// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/account_rules.h"
#include "broker/accounts/known_claims.h"
#include "broker/accounts/pending_requests.h"
#include "broker/accounts/pending_responses.h"
#include "broker/accounts/recent_interest.h"
#include "broker/subjects/sublist.h"
#include "nats/protocol.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace broker {

class Account;

// Effective configuration of an account: its rules and the objects derived from them. Immutable; a
// change replaces the whole object (dispatch/account_sharing.h).
struct AccountSettings {
  struct Stream {
    Account* from = nullptr;
    std::shared_ptr<const ImportedStream> stream = {};
  };

  AccountRules rules = {};
  std::vector<Stream> streams = {};                      // resolved imports
  std::shared_ptr<const SubjectMappings> mappings = {};  // null: no mappings
};

// A tenant: an isolated subject space. Messages cross accounts only through imported streams and an
// ActiveServiceImport.
//
// Thread-safe.
class Account {
 public:
  Account(std::string name, std::size_t index) : name_(std::move(name)), index_(index) {}

  const std::string& name() const { return name_; }

  // The account's index into each worker's caches. Accounts are numbered consecutively from 0.
  std::size_t index() const { return index_; }

  Sublist& subscriptions() { return subscriptions_; }

  const Sublist& subscriptions() const { return subscriptions_; }

  std::atomic<std::int64_t>& clients() { return clients_; }  // local client connections

  std::atomic<std::int64_t>& leafs() { return leafs_; }  // local leaf node connections

  // Client and leaf node connection counts last reported by the other servers, summed. Account
  // limits apply to local and remote connections combined.
  std::atomic<std::int64_t>& remote_clients() { return remote_clients_; }

  std::atomic<std::int64_t>& remote_leafs() { return remote_leafs_; }

  // The number of other servers with clients or leaf nodes of this account.
  std::atomic<std::int64_t>& remote_servers() { return remote_servers_; }

  // Never returns null.
  std::shared_ptr<const AccountSettings> settings() const {
    const std::lock_guard lock(mutex_);
    return settings_;
  }

  void set_settings(std::shared_ptr<const AccountSettings> settings) {
    const std::lock_guard lock(mutex_);
    settings_ = std::move(settings);
  }

  // Subscriptions that forward requests to services of other accounts. Not synchronized: used only
  // by the code that applies account rules, one call at a time.
  std::vector<SubscriptionPtr>& service_imports() { return service_imports_; }

  // The verified claims of the account's JWT; null if it has no JWT or the JWT is not yet known.
  std::shared_ptr<const KnownClaims> claims() const;
  void set_claims(std::shared_ptr<const KnownClaims> claims);

  // The name in the account's claims; empty if there is none.
  std::string name_tag() const;

  // The name in log lines: "NAME", or "NAME/TAG" if the claims contain a name.
  std::string full_name() const;

  // Requests from other accounts that this account's services have yet to answer.
  PendingResponses& pending_responses() { return pending_responses_; }

  // Recent subscriptions of this account's clients. Recorded only if there are remote clusters.
  RecentInterest& recent_interest() { return recent_interest_; }

  // Requests from this account's clients that services in other accounts have yet to answer.
  PendingRequests& pending_requests() { return pending_requests_; }

 private:
  const std::string name_;
  const std::size_t index_;
  Sublist subscriptions_;
  PendingResponses pending_responses_;
  PendingRequests pending_requests_;
  RecentInterest recent_interest_;
  std::vector<SubscriptionPtr> service_imports_;
  mutable std::mutex mutex_;
  std::shared_ptr<const AccountSettings> settings_ =
      std::make_shared<const AccountSettings>();  // guarded by mutex_
  std::shared_ptr<const KnownClaims> claims_;     // guarded by mutex_
  std::atomic<std::int64_t> clients_{0};
  std::atomic<std::int64_t> leafs_{0};
  std::atomic<std::int64_t> remote_clients_{0};
  std::atomic<std::int64_t> remote_leafs_{0};
  std::atomic<std::int64_t> remote_servers_{0};
};

// All accounts of a server. $G and the system account always exist. Accounts are never removed
// while the server runs, so an Account& remains valid.
//
// Thread-safe, except on_account_added().
class AccountTable {
 public:
  explicit AccountTable(std::string_view system_account = nats::kSystemAccount);

  Account& global() { return *global_; }

  Account& system() { return *system_; }

  Account& add(std::string_view name);   // returns the existing account if there is one
  Account* find(std::string_view name);  // nullptr: unknown
  std::vector<Account*> all();

  // Adds a listener that is called for every existing account and for each one added later. Must be
  // called before other threads use this table.
  void on_account_added(std::function<void(Account&)> listener);

 private:
  std::vector<std::function<void(Account&)>> listeners_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<Account>> accounts_;  // guarded by mutex_; by index
  Account* global_;
  Account* system_;
};

}  // namespace broker
