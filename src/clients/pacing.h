// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "clients/applications.h"
#include "clients/expected_clients.h"
#include "cluster/sample.h"

#include <map>
#include <set>
#include <string>
#include <vector>

// Selects the clients that are disconnected together, and follows them to their next server. Pure.
namespace clients {

// Returns the first `size` of the `candidates` that can be offline together. At least half of the
// subscribers of each subject among `all` connections stay online, if it has more than one. A
// responder to requests of the servers, such as an auth callout service, moves alone.
std::vector<nats::ConnInfo> choose_batch(const std::vector<nats::ConnInfo>& candidates,
                                         const Connections& all,
                                         int size);

// Returns the clients of `node` that an optional step may disconnect. It spares the only subscriber
// of a subject, such as a responder or the last member of a queue group, unless its application is back
// from an earlier disconnect of `expected` and its traffic has pauses. It also spares the young
// connections of applications that have `closed` short-lived ones, since those may not reconnect,
// and MQTT clients: one came back without its subscription (MQTT.js on 2.15.1).
std::vector<nats::ConnInfo> find_dispensable(const std::string& node,
                                             const Connections& all,
                                             const std::vector<nats::ConnInfo>& closed,
                                             const ExpectedClients& expected,
                                             base::WallTime now);

// Returns whether monitoring shows when a login like that of this client is complete. A server lists
// a connection at once, but assigns its account and accepts subscriptions only after the login.
bool shows_login(const nats::ConnInfo& client);

// What has become of a batch.
struct Arrivals {
  int moved = 0;     // logged in to another server
  int returned = 0;  // logged in to the same server
  std::vector<nats::ConnInfo> missing = {};
  std::set<std::pair<std::string, std::uint64_t>> logging_in = {};  // by Connection::id()
};

// Compares the connections `before` the `batch` of `node` was disconnected with those `now`. Any new
// connection of the same application stands for a client, also from another address.
Arrivals find_arrivals(const std::string& node,
                       const std::vector<nats::ConnInfo>& batch,
                       const Connections& before,
                       const Connections& now);

// Returns whether a server other than `node` is short of CPU time, or has new slow consumers.
bool are_others_busy(const std::string& node,
                     const cluster::Snapshot& before,
                     const cluster::Snapshot& now);

// Follows the clients that have received a lame duck notification.
class Departures {
 public:
  explicit Departures(const std::vector<nats::ConnInfo>& notified);

  // Returns whether one of them has disconnected since the last call, or is draining its
  // connection: it has unsubscribed and completes its work. Ignores other clients.
  bool update(const std::vector<nats::ConnInfo>& connected);

 private:
  std::map<std::uint64_t, std::int64_t> subscriptions_;  // at the notification, by client ID
};

}  // namespace clients
