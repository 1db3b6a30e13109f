// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/subjects/subscription.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace broker {

// The matching subscriptions of one queue group. Subscriptions with the same queue name but
// different subjects belong to the same group.
struct MatchedGroup {
  std::string queue = {};
  std::vector<SubscriptionPtr> local = {};
  std::vector<SubscriptionPtr> routed = {};
  // Group members reached through leaf nodes, whether attached to this server or to another.
  std::vector<SubscriptionPtr> leafs = {};
};

// The subscriptions that match a subject. Owns references to them, so it stays valid after changes;
// `Subscription::closed` tells whether one has been removed since.
struct Match {
  std::vector<SubscriptionPtr> plain = {};  // local
  // Routes with non-queue interest, without duplicates.
  std::vector<std::shared_ptr<ConnectionHandle>> routes = {};
  std::vector<SubscriptionPtr> leafs = {};  // non-queue interest of leaf connections
  std::vector<MatchedGroup> groups = {};
  std::vector<SubscriptionPtr> service_imports = {};

  // Summarizes what matched besides local non-queue subscriptions, so that publishers need not
  // check each list. Set by the sublist.
  enum class MatchScope : std::uint8_t { nothing, routes, more };
  MatchScope scope = MatchScope::nothing;

  // Cost of finding and serving the match: levels searched plus subscriptions found.
  std::size_t effort = 0;

  bool empty() const {
    return plain.empty() && routes.empty() && leafs.empty() && groups.empty() &&
           service_imports.empty();
  }
};

}  // namespace broker
