// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <map>
#include <string>
#include <vector>

// Adapts a drain to the reaction of the clients and to the backpressure of the other servers. Pure.
namespace clients {

// The state of the other servers after a batch of clients was closed.
struct Backpressure {
  int sent = 0;
  int accepted = 0;              // clients authenticated elsewhere, with their subscriptions
  bool has_slow_logins = false;  // authentication of some clients was in progress at several polls
  double max_cpu = 0;            // max CPU utilization of a server, 0 to 1
  bool slow_consumers = false;   // a server has more slow consumers than before

  bool is_high() const;
};

// Compares all servers in `now` except `node` with `before`. The caller sets `sent`, `accepted` and
// `has_slow_logins`.
Backpressure measure_backpressure(const std::string& node,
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

// Returns a tenth of the clients, and at least 1.
int first_batch(int clients);

// Doubles the batch size, or halves it under backpressure; returns at least 1.
int next_batch(int last, const Backpressure& backpressure);

}  // namespace clients
