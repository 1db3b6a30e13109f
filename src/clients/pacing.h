// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "clients/applications.h"
#include "clients/expected_clients.h"
#include "cluster/sample.h"

#include <map>
#include <set>
#include <string>
#include <vector>

// Selects batches of clients to disconnect, and tracks where they reconnect. No I/O.
namespace clients {

// Returns up to `size` of the `candidates` that can safely be offline together. For each subject
// with several subscribers in `all`, at least half stay online. A client that handles server
// requests, such as an auth callout service, gets a batch of its own.
std::vector<nats::ConnInfo> choose_batch(const std::vector<nats::ConnInfo>& candidates,
                                         const Connections& all,
                                         int size);

// Returns the clients on `node` that are safe to disconnect in an optional step, such as a
// rebalance. Excludes:
// - A subject's only subscriber (e.g. a responder), unless `expected` shows that it has reconnected
//   before and there are pauses between its messages.
// - Recent connections that may belong to short-lived jobs, judging by the application's `closed`
//   connections. Such clients may not reconnect.
// - MQTT clients, since one was seen to reconnect without its subscription (MQTT.js on 2.15.1).
std::vector<nats::ConnInfo> find_safe_to_disconnect(const std::string& node,
                                                    const Connections& all,
                                                    const std::vector<nats::ConnInfo>& closed,
                                                    const ExpectedClients& expected,
                                                    base::WallTime now);

// Returns whether /connz can confirm that this client has authenticated after a reconnect. A server
// lists a connection immediately, but assigns the account and accepts subscriptions only after
// authentication.
bool is_auth_observable(const nats::ConnInfo& client);

// The outcome of disconnecting a batch of clients: how many reconnected, and which are still
// missing.
struct Arrivals {
  int moved = 0;     // reconnected to another server
  int returned = 0;  // reconnected to the same server
  std::vector<nats::ConnInfo> missing = {};
  std::set<std::pair<std::string, std::uint64_t>> authenticating = {};  // by Connection::id()
};

// Determines which servers the clients in `batch` reconnected to after leaving `node`, by comparing
// the earlier and current connection lists. Any new connection from the same application counts as
// a reconnect, even if it comes from a different address.
Arrivals find_arrivals(const std::string& node,
                       const std::vector<nats::ConnInfo>& batch,
                       const Connections& before,
                       const Connections& now);

// Returns whether any server other than `node` has high CPU usage or new slow consumers.
bool are_others_busy(const std::string& node,
                     const cluster::Snapshot& before,
                     const cluster::Snapshot& now);

// Tracks how clients react to a lame duck notification.
class Departures {
 public:
  explicit Departures(const std::vector<nats::ConnInfo>& notified);

  // Returns whether any client that received the lame duck notification has disconnected since the
  // last call or is draining its connection (it has unsubscribed and is finishing its work).
  bool update(const std::vector<nats::ConnInfo>& connected);

 private:
  struct Subscriptions {
    std::int64_t when_notified = 0;
    std::int64_t latest = 0;
    bool have_grown = false;  // a client that drains does not subscribe again
  };

  std::map<std::uint64_t, Subscriptions> subscriptions_;  // by client ID
};

}  // namespace clients
