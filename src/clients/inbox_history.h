// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/pull_state.h"
#include "nats/monitoring.h"

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

// Identifies the client behind a pull consumer, which monitoring does not report. Works without
// subscribing to application subjects or reading their messages.
//
// A consumer delivers to an inbox, a subject with a random token and no wildcard to which only its
// client subscribes. /connz counts messages per subscription, so the inbox's counter tracks the
// consumer's deliveries. An inbox matches a consumer if both counts grew by the same amount between
// each snapshot and the connection's latest one.
//
// Consumers with equal rates cannot be told apart. But if the number of consumers that lost their
// pull request equals the number of matching clients, all those clients have stalled. If more
// clients match, none is reported, and neither is a client that also matches a healthy consumer.
// Clients that share a consumer are identified by the sum of their counters.
namespace clients {

// A snapshot of the clients on all servers, with subscription details.
struct ClientSnapshot {
  base::Time requested;
  base::Time taken;
  std::map<std::string, std::vector<nats::ConnInfo>> clients;  // by node
  // True if the snapshot may be missing clients, because consumers may deliver to a leaf node or to
  // a server that natsctl does not monitor. An unrelated subscription could then match a consumer
  // by chance, so only subjects with the default _INBOX prefix count as inboxes.
  bool misses_clients = false;
};

struct StalledClient {
  std::string node;
  std::uint64_t cid = 0;
  std::string name;      // cluster::instance_name()
  std::string inbox;     // stable across reconnects
  std::string consumer;  // a matching consumer
  base::Time since;      // when the lost pull request was first seen
};

// Tracks the message counters of inboxes over time. Not thread-safe.
class InboxHistory {
 public:
  void add(const ClientSnapshot& snapshot);

  // Identifies the stalled clients of the consumers in `lost`, whose pull requests were lost. A
  // client is returned only if it unambiguously matches one of these consumers and has not pulled
  // for PullState::kRetryTime. Omits clients whose library is not known to resume pulling
  // after a reconnect.
  std::vector<StalledClient> identify(const std::vector<cluster::LostPull>& lost) const;

 private:
  using Connection = std::pair<std::string, std::uint64_t>;  // node and cid; empty if disconnected

  struct Count {
    std::size_t snapshot = 0;  // index of the first snapshot with this count
    Connection connection;
    std::string sid;  // subscription ID
    std::int64_t messages = 0;
  };

  struct Inbox {
    std::string subject;
    std::string client;
    bool pulls_after_reconnect = false;
    std::deque<Count> counts;

    const Count* at(std::size_t snapshot) const;  // nullptr without a connection
  };

  using Inboxes = std::vector<const Inbox*>;

  Inboxes silent_inboxes(const cluster::LostPull& lost) const;
  bool fits(const Inboxes& inboxes, const cluster::Deliveries& deliveries) const;
  Inboxes find_sharing(const cluster::LostPull& lost, const std::vector<Inboxes>& taken) const;

  std::size_t end() const { return first_ + times_.size(); }

  std::size_t first_ = 0;                                        // index of the oldest snapshot
  std::deque<std::pair<base::Time, base::Time>> times_;          // request and response times
  std::map<std::string, std::map<std::string, Inbox>> inboxes_;  // by account and subject
};

}  // namespace clients
