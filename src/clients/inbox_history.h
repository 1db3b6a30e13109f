// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/reader_watch.h"
#include "nats/monitoring.h"

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

// Finds the client of a pull consumer, which monitoring does not name. It needs neither a subscription to the
// subjects of applications nor their messages.
//
// A consumer delivers to an inbox: a subject to which only its client subscribes. Client libraries give it
// a random token, and no wildcard. /connz counts the messages
// of each subscription, so the counter of that inbox grows with the consumer's deliveries, and stops with them.
// An inbox fits a consumer if their counts agree between every census and the last one of its connection.
//
// Consumers with equal rates cannot be told apart, and need not be: if as many of them have lost their request
// as there are clients that fit, each of these clients has stalled. If more clients fit, none is identified.
// Neither is one that also fits a consumer which has not lost its request.
// The clients that share a consumer are identified if the sum of their counters fits.
namespace clients {

// The clients of all servers, with the details of their subscriptions.
struct Census {
  base::Time requested;
  base::Time taken;
  std::map<std::string, std::vector<nats::ConnInfo>> clients;  // by node
  // Then a consumer may deliver to a leaf node or to a server that natsctl does not see. A subscription here
  // could fit by chance, so only those with the default prefix count as inboxes.
  bool misses_clients = false;
};

struct StalledClient {
  std::string node;
  std::uint64_t cid = 0;
  std::string name;      // cluster::instance_name()
  std::string inbox;     // stays the same when it reconnects
  std::string consumer;  // one that fits
  base::Time since;      // LostPull::since of that consumer
};

// Not thread-safe.
class InboxHistory {
 public:
  void add(const Census& census);

  // Returns the clients that are identified beyond doubt, and have not asked for ReaderWatch::kTimeToAsk.
  // Omits those that a reconnect is not known to help.
  std::vector<StalledClient> identify(const std::vector<cluster::LostPull>& lost) const;

 private:
  using Connection = std::pair<std::string, std::uint64_t>;  // node and cid; no node: none

  struct Count {
    std::size_t census = 0;  // it holds from this one on
    Connection connection;
    std::string sid;  // of the subscription
    std::int64_t messages = 0;
  };

  struct Inbox {
    std::string subject;
    std::string client;
    bool pulls_after_reconnect = false;
    std::deque<Count> counts;

    const Count* at(std::size_t census) const;  // nullptr without a connection
  };

  using Inboxes = std::vector<const Inbox*>;

  Inboxes silent_inboxes(const cluster::LostPull& lost) const;
  bool fits(const Inboxes& inboxes, const cluster::Deliveries& deliveries) const;
  Inboxes find_sharing(const cluster::LostPull& lost, const std::vector<Inboxes>& taken) const;

  std::size_t end() const { return first_ + times_.size(); }

  std::size_t first_ = 0;                                // the number of the oldest census
  std::deque<std::pair<base::Time, base::Time>> times_;  // when each was requested and taken
  std::map<std::string, std::map<std::string, Inbox>> inboxes_;  // by account and subject
};

}  // namespace clients
