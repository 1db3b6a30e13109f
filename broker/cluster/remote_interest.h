// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/account.h"
#include "broker/cluster/route_permissions.h"
#include "broker/dispatch/dispatcher.h"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace broker {

// Interest received over one route: RS+ and LS+ become subscriptions in the accounts' sublists that
// deliver to this route; RS- and LS- remove them. Loop thread only.
class RemoteInterest {
 public:
  RemoteInterest(Dispatcher& dispatcher, std::shared_ptr<ConnectionHandle> route)
      : dispatcher_(dispatcher), route_(std::move(route)) {}

  struct Filter {
    std::string_view subject = {};
    std::string_view queue = {};
    std::string_view origin = {};  // cluster of the subscribed leaf nodes; empty: none
  };

  // Sets whether the peer includes the origin cluster in LS- (the "lnocu" capability). If not,
  // origins are ignored and there is one entry per subject and queue. Must be called before the
  // first add().
  void set_peer_sends_origins(bool named) { peer_sends_origins_ = named; }

  // Adds an entry. If it exists, only its weight is updated.
  void add(Account& account, const Filter& filter, std::int32_t weight);
  void remove(Account& account, const Filter& filter);
  void clear(Worker& worker);  // large sets are removed in several steps
  void clear(const Account& account);
  void retain(const RoutePermission& allowed);  // removes everything that is not allowed

  std::size_t size() const { return entries_.size(); }

  struct Entry {
    Account* account = nullptr;
    SubscriptionPtr subscription;
  };

  std::vector<Entry> all() const;
  std::map<std::string, std::size_t> counts() const;  // by account

 private:
  using Key = std::tuple<std::size_t, std::string, std::string, std::string>;

  Key key(const Account& account, const Filter& filter) const {
    return {account.index(),
            std::string(filter.subject),
            std::string(filter.queue),
            peer_sends_origins_ ? std::string(filter.origin) : std::string()};
  }

  void clear_if(const std::function<bool(const Entry&)>& condition);
  void unsubscribe(const Entry& entry);

  Dispatcher& dispatcher_;
  const std::shared_ptr<ConnectionHandle> route_;
  std::map<Key, Entry> entries_;
  bool peer_sends_origins_ = false;
};

}  // namespace broker
