// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/poller.h"
#include "plan/plan.h"

#include <map>
#include <string>
#include <vector>

// Measures how evenly clients are distributed over servers, and selects the clients to move. All
// functions except movable_clients() and clients_by_node() are pure.
namespace clients {

using Load = std::map<std::string, int>;  // number of clients by node

// Returns false for natsctl's own clients, leaf nodes and connections without a login.
bool is_application(const nats::ConnInfo& client);

// Fetches the clients of a node for which is_application() is true.
base::Result<std::vector<nats::ConnInfo>> movable_clients(const cluster::Poller& poller,
                                                          const std::string& node);

// Fetches the number of movable clients of each member of a cluster; clients cannot move to another
// cluster. Returns an error if a member does not respond.
base::Result<Load> clients_by_node(const cluster::Poller& poller,
                                   const plan::Plan& plan,
                                   const std::string& cluster);

struct LoadSummary {
  int total = 0;
  int max = 0;
  double mean = 0;

  double max_over_mean() const { return mean > 0 ? max / mean : 1; }
};

LoadSummary summarize_load(const Load& load);

// Returns why the load cannot be balanced down to `max_ratio`: there is only one server, or a
// single client makes the difference, as with 4 clients on 3 servers. Empty if it can be, or
// already is.
std::string imbalance_reason(const Load& load, double max_ratio);

// Returns how many clients each server should lose to reach `max_ratio` times the mean; omits
// servers that should lose none. The target is halfway between the mean and `max_ratio`: every move
// may cost a client a message, so it is not the mean; and if it were `max_ratio`, a few clients
// that reconnect to another server with many clients would exceed it again.
Load excess(const Load& load, double max_ratio);

// Sorts clients by the rate of messages sent to them, lowest first. An ordinary client misses the
// messages published while it reconnects.
std::vector<nats::ConnInfo> quietest_first(std::vector<nats::ConnInfo> clients);

// "n1 34, n2 35, n3 21: the busiest server has 1.17 times the mean"
std::string describe_load(const Load& load);

}  // namespace clients
