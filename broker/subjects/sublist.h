// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/subjects/match.h"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <shared_mutex>
#include <string_view>
#include <vector>

// Index of all subscriptions of one account, by subject.
//
// Thread-safe. Changes take the lock exclusively and increment the generation; match() takes it
// shared. Callers cache results in a MatchCache and call match() again only when generation() has
// changed. No other lock is acquired while it is held.
namespace broker {

class Sublist {
 public:
  Sublist();
  ~Sublist();
  Sublist(const Sublist&) = delete;
  Sublist& operator=(const Sublist&) = delete;

  // The subject must be valid, and a subscription must not be inserted twice. remove() returns
  // false if the subscription is unknown.
  void insert(const SubscriptionPtr& subscription);
  bool remove(const Subscription& subscription);

  // Returns the subscriptions that match `subject`, which need not be valid. A subject with an
  // empty token matches nothing, and wildcard tokens in `subject` are treated as literals.
  Match match(std::string_view subject) const;

  // Incremented by every change. A match obtained after reading a generation is valid until the
  // generation changes.
  std::uint64_t generation() const { return generation_.load(std::memory_order_acquire); }

  std::size_t size() const {
    // Read removes() before inserts(), so that the difference cannot be negative.
    const std::size_t removed = removes();
    return inserts() - removed;
  }

  // Total number of subscriptions ever inserted, and ever removed.
  std::size_t inserts() const { return inserts_.load(std::memory_order_relaxed); }

  std::size_t removes() const { return removes_.load(std::memory_order_acquire); }

  // Calls `visit` for every subscription, in no particular order. `visit` must not call this
  // object.
  void for_each(const std::function<void(const Subscription&)>& visit) const;

 private:
  struct Node;
  struct Level;

  mutable std::shared_mutex mutex_;
  std::unique_ptr<Level> root_;  // guarded by mutex_
  std::atomic<std::uint64_t> generation_{1};
  std::atomic<std::size_t> inserts_{0};
  std::atomic<std::size_t> removes_{0};
};

}  // namespace broker
