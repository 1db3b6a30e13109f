// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/dispatch/interest_registry.h"
#include "broker/dispatch/interest_sender.h"
#include "broker/leaf/leaf_permissions.h"

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// Sends local interest to one leaf node connection: LS+ when interest in a subject starts or a
// queue group's size changes, LS- when the last subscriber is removed.
//
//   to a leaf node   interest of clients, other leaf nodes, routes and gateways
//   to the hub       interest of clients and leaf nodes only
//
// Routes and gateways forward their interest to the hub on their own paths. Interest of the peer
// itself or of its cluster is never sent.
//
// Source: nats-server server/leafnode.go
// (initLeafNodeSmapAndSendSubs, updateLeafNodesEx, updateSmap)
//
// Threads: on_change() is thread-safe; everything else is loop thread only.
namespace broker {

class LeafInterestSender final : public ChangeListener, public InterestSender {
 public:
  // The receiving connection.
  struct Recipient {
    std::shared_ptr<ConnectionHandle> to = {};  // its LeafPeerInfo is set
    std::shared_ptr<const LeafPermissions> permissions = {};
    bool isolated = false;  // excludes the interest of other leaf nodes
  };

  LeafInterestSender(Worker& worker,
                     InterestRegistry& registry,
                     Recipient recipient,
                     SendFunction send);

  // Sends all interest of the account, then every change. `permanent`: subjects that are sent
  // regardless of subscribers.
  void start(const Account& account, const std::vector<std::string>& permanent);

  // Replaces the subjects advertised even without subscribers. REQUIRES: start() has been called.
  void set_permanent_interest(const std::vector<std::string>& permanent);

  void stop();

  void on_change(const InterestChange& change) override;

 private:
  using Key = std::pair<std::string, std::string>;  // subject, queue

  void add_permanent_interest(const std::vector<std::string>& subjects);
  bool is_propagated(const InterestChange& change) const;
  void count(std::string_view subject, std::string_view queue, std::int32_t change);

  InterestRegistry& registry_;
  const Recipient recipient_;
  bool started_ = false;
  std::map<Key, std::int32_t> members_;  // guarded by mutex_
  std::vector<std::string> permanent_;   // guarded by mutex_
};

}  // namespace broker
