// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/account.h"
#include "broker/dispatch/worker.h"
#include "broker/subjects/match_cache.h"
#include "broker/subjects/sublist.h"

#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace broker {

// Subscription interest of remote clusters: one sublist per account, whose subscriptions deliver to
// outbound gateway connections.
//
// Threads: sublist() is thread-safe; at() must be called on the given worker's thread.
class GatewayInterest {
 public:
  explicit GatewayInterest(unsigned workers) : worker_states_(workers) {}

  Sublist& sublist(const Account& account);

  // A connection that receives the current message, and the queue groups to serve there.
  struct Destination {
    const std::shared_ptr<ConnectionHandle>* to = nullptr;
    std::string queues = {};
  };

  struct WorkerState {
    std::vector<std::unique_ptr<MatchCache>> matches = {};  // by account index
    std::vector<Destination> destinations = {};             // scratch space
  };

  WorkerState& at(const Worker& worker) { return worker_states_[worker.index()]; }

  const Match& find(Worker& worker, const Account& account, std::string_view subject);

 private:
  std::mutex mutex_;
  std::vector<std::unique_ptr<Sublist>> sublists_;  // by account index; guarded by mutex_
  std::vector<WorkerState> worker_states_;
};

// How the interest of an account is tracked on one gateway connection.
// Source: nats-server server/gateway.go (GatewayInterestMode)
enum class InterestMode : std::uint8_t {
  optimistic,     // every subject has interest unless the peer refused it
  transitioning,  // the peer is sending its complete interest
  interest_only,  // the complete interest is known
};

std::string_view to_string(InterestMode mode);  // "Interest-Only"

// Interest of one account, for monitoring.
struct AccountInterest {
  std::string name = {};
  InterestMode mode = InterestMode::optimistic;
  std::size_t no_interest = 0;  // number of refused subjects
  std::size_t queues = 0;       // queue subscriptions among `subscriptions`
  std::vector<SubscriptionPtr> subscriptions = {};
};

}  // namespace broker
