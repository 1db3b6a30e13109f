// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/monitoring.h"

#include <compare>
#include <map>
#include <string>
#include <vector>

// Identifies clients across reconnects. Pure.
namespace clients {

// Identifies a client across reconnects by name and host. Clients without a name that share host
// and library are indistinguishable and only counted.
struct ClientKey {
  std::string name;
  std::string ip;
  std::string lang;

  std::string text() const;  // "orders (10.0.0.7)", "unnamed go client (10.0.0.7)"
  auto operator<=>(const ClientKey&) const = default;
};

// The connections with the same ClientKey. A client has reconnected when it is authenticated and
// has its subscriptions; while authentication is in progress, the server counts a connection
// without subscriptions.
struct Presence {
  int connections = 0;
  int subscribers = 0;  // connections with subscriptions

  auto operator<=>(const Presence&) const = default;
};

using ClientCounts = std::map<ClientKey, Presence>;

// Excludes natsctl's own clients.
ClientCounts count_clients(const std::vector<nats::ConnInfo>& clients);

// "orders (10.0.0.7), 2 × unnamed go client (10.0.0.8)"; at most twenty names.
std::string client_names(const ClientCounts& counts);

int size_of(const ClientCounts& counts);  // number of connections

void merge(ClientCounts& to, const ClientCounts& more);

// Returns the clients of `disconnected` that have fewer connections, or fewer connections with
// subscriptions, in `now` than in `before`, with the difference. Pure.
ClientCounts missing(const ClientCounts& disconnected,
                     const ClientCounts& before,
                     const ClientCounts& now);

// Returns how many clients of `before` are connected in `now` without their subscriptions, because
// authentication is in progress. Pure.
int count_pending_logins(const ClientCounts& before, const ClientCounts& now);

// Returns how many connections without subscriptions in `now` do not belong to a client of
// `before`. A client has no name until the server has processed its CONNECT. Pure.
int count_unnamed_logins(const ClientCounts& before, const ClientCounts& now);

}  // namespace clients
