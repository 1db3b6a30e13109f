// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/authenticator.h"
#include "broker/dispatch/account_sharing.h"
#include "broker/dispatch/dispatcher.h"
#include "broker/subjects/subscription.h"
#include "broker/subjects/text_hash.h"

#include <string_view>
#include <unordered_map>
#include <vector>

#include <boost/unordered/unordered_flat_set.hpp>

namespace broker {

struct SidHash : TextHash {
  using TextHash::operator();

  std::size_t operator()(const SubscriptionPtr& subscription) const {
    return (*this)(std::string_view(subscription->sid));
  }
};

struct SameSid {
  using is_transparent = void;

  bool operator()(std::string_view sid, const SubscriptionPtr& subscription) const {
    return sid == subscription->sid;
  }

  bool operator()(const SubscriptionPtr& a, const SubscriptionPtr& b) const {
    return a->sid == b->sid;
  }
};

// Returns whether a client with this identity may subscribe, and whether some subjects are withheld.
Permissions::SubscribeAccess subscribe_permission(const Identity& identity,
                                                  std::string_view subject,
                                                  std::string_view queue);

// One client's subscriptions. Registers them with the dispatcher, along with a shadow subscription
// in the exporting account for each matching stream import. Use only on the client's worker.
class ClientSubscriptions {
 public:
  explicit ClientSubscriptions(Dispatcher& dispatcher) : dispatcher_(dispatcher) {}

  std::size_t size() const { return table_.size(); }

  bool empty() const { return table_.empty(); }

  std::vector<SubscriptionPtr> list() const { return {table_.begin(), table_.end()}; }

  SubscriptionPtr find(std::string_view sid) const;  // null: there is none

  void add(Account& account, const SubscriptionPtr& subscription);  // its sid must be unused
  void remove(Worker& worker, Account& account, const SubscriptionPtr& subscription);

  // Removes all subscriptions over several event loop iterations. This object may safely be
  // destroyed in the meantime. Requires !empty().
  void remove_all(Worker& worker, Account& account);

  // Applies a new identity, possibly in a different account. Removes and returns the subscriptions
  // that are no longer permitted. Unchanged subscriptions are not interrupted.
  std::vector<SubscriptionPtr> authorize(const Identity& identity, Account& previous);

  // Applies changed stream imports, without interrupting delivery from unchanged imports.
  void update_imports(Account& account);

 private:
  void update_shadows(Account& account, const SubscriptionPtr& subscription);
  void withdraw(Account& account, Subscription& subscription);

  Dispatcher& dispatcher_;
  // A flat table, because with ten thousand subscriptions the cache misses of a node-based table took a
  // third of the time of a SUB.
  boost::unordered_flat_set<SubscriptionPtr, SidHash, SameSid> table_;
  // Shadow subscriptions in exporting accounts, keyed by client subscription. No list is empty.
  std::unordered_map<const Subscription*, std::vector<ShadowSubscription>> shadows_;
};

}  // namespace broker
