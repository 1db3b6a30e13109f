// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/io/poller.h"
#include "plan/plan.h"

#include <map>
#include <string>
#include <vector>

// Measures how evenly clients are distributed across servers, and selects the clients to move. Only
// movable_clients() and clients_by_node() perform I/O.
namespace clients {

using Load = std::map<std::string, int>;  // number of clients by node

// Returns whether the connection belongs to an application. This excludes natsctl's own clients,
// leaf nodes and connections that have not tried to authenticate.
bool is_application(const nats::ConnInfo& client);

// Fetches the application connections on `node` (see is_application()). Only these may be moved
// during a rebalance.
base::Result<std::vector<nats::ConnInfo>> movable_clients(const cluster::Poller& poller,
                                                          const std::string& node);

// Fetches the number of application connections on each server in `cluster`. Returns an error if a
// server does not respond.
base::Result<Load> clients_by_node(const cluster::Poller& poller,
                                   const plan::Plan& plan,
                                   const std::string& cluster);

// Returns how many clients to move off each overloaded server. Empty if no server has more than 1.2
// times the mean, rounded up.
Load excess(const Load& load);

// Returns whether the imbalance justifies disconnects that nobody has asked for. It does if more than
// a handful of clients would move, or if one server has more than a handful, and two thirds of all.
bool is_worth_balancing(const Load& load);

int total_of(const Load& load);

// Sorts clients by the rate at which they receive messages, lowest first. Quiet clients are the
// safest to move, because a client misses the messages published while it reconnects.
std::vector<nats::ConnInfo> quietest_first(std::vector<nats::ConnInfo> clients);

// Formats client counts as "n1 34, n2 35, n3 21", or as "21 to 35 per server" for large clusters.
std::string describe_load(const Load& load);

}  // namespace clients
