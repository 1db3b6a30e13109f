// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "plan/cluster_view.h"
#include "plan/plan.h"
#include "playbook/step.h"

#include <algorithm>
#include <cstdint>
#include <string>

// Decides how a server is drained, and estimates how long that takes. Shared by the steps, the
// forecast and the outage estimate. No I/O.
//
// For every /connz request, a server copies and sorts all its connections, however few it returns.
// In a large cluster, natsctl therefore follows connection counts and rarely lists connections.
// Source: nats-server server/monitor.go, Connz.
namespace playbook {

inline constexpr std::int64_t kManyClients = 2'000;  // on all servers together

// In a large cluster, at most this many clients of a server are moved ahead of its lame duck mode.
inline constexpr std::int64_t kMaxIndividualMoves = 100;

constexpr bool has_many_clients(std::int64_t clients) {
  return clients > kManyClients;
}

// Returns how long natsctl may spend on one drain or rebalance. A move by rate needs up to a minute
// to reach its full rate, so less than the default lame duck duration would not pay off.
constexpr base::nanoseconds move_budget(base::nanoseconds lame_duck_duration,
                                        std::int64_t clients) {
  return std::max<base::nanoseconds>(lame_duck_duration,
                                     std::chrono::minutes(has_many_clients(clients) ? 2 : 0));
}

// Returns how often a wait may list this many connections, so that its cost per second is constant.
constexpr base::nanoseconds min_listing_interval(std::int64_t clients) {
  return std::chrono::microseconds(has_many_clients(clients) ? 100 * clients : 0);
}

// How most clients of a server are disconnected.
enum class DrainMethod {
  lame_duck_mode,  // by the server, at a fixed rate
  batches,         // by natsctl, which waits for each client
  steady_rate,     // by natsctl, at the rate of lame duck mode, but without its grace period
  rate,            // by natsctl, at a rate that adapts to the load of the other servers
};

// In lame duck mode, every batch waits for the clients' reconnect delay of 2 s, so starting with a
// single client would use up the server's grace period.
inline constexpr int kFirstBatchInLameDuckMode = 8;

// Returns how many clients per second lame duck mode disconnects from a server that has `clients`,
// but at least 20. natsctl does not exceed this rate in a large cluster.
double max_disconnect_rate(const plan::Policy::Drain& drain, double clients);

// Chooses how to drain a server from which natsctl can disconnect clients. `total_clients` counts
// those of all servers. In a large cluster, natsctl slows down if authentication could overload
// the other servers.
DrainMethod choose_drain_method(std::int64_t total_clients, bool has_costly_authentication);

// Returns whether a server of this version can disconnect individual clients.
bool can_disconnect_clients(const std::string& version);

// Returns whether natsctl can drain a server by disconnecting clients in batches. This requires
// system account access, an adaptive drain policy and version 2.10 or later.
bool can_drain_in_batches(const plan::Policy::Drain& drain,
                          bool has_access,
                          const std::string& version);

// Returns the method with which `steps` will drain the node. The temporary node runs the plan's
// release.
DrainMethod predict_drain_method(const plan::Plan& plan,
                                 const Steps& steps,
                                 const plan::ClusterView& view,
                                 const std::string& node);

// Estimates how many clients a drain of the node has to move, including those of the probe. Clients
// move between servers during a run, so all those of the node's cluster count.
double estimate_clients_to_drain(const plan::Plan& plan,
                                 const plan::ClusterView& view,
                                 const std::string& node);

// Estimates how long a drain takes. A server without clients stops immediately.
base::nanoseconds drain_time(const plan::Policy::Drain& drain, DrainMethod method, double clients);

}  // namespace playbook
