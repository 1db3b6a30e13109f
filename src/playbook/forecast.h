// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "plan/cluster_view.h"
#include "plan/plan.h"
#include "playbook/step.h"

#include <map>
#include <string>
#include <vector>

// Estimates how long each step takes and how it affects clients, based on the number of clients,
// streams and consumers, the store sizes and the platform. No I/O.
namespace playbook {

// Expected number of clients per node. Values are fractional because each client of a stopped
// server is assumed to reconnect to any other server with equal probability.
using Load = std::map<std::string, double>;

// How most clients of a server are disconnected.
enum class DrainMethod {
  lame_duck_mode,  // by the server, at a fixed rate
  batches,         // by natsctl, which waits for each client
  rate,            // by natsctl, at a rate that adapts to the load of the other servers
};

// In lame duck mode, every batch waits for the clients' reconnect delay of 2 s, so starting with a
// single client would use up the server's grace period.
inline constexpr int kFirstBatchInLameDuckMode = 8;

struct ForecastRow {
  std::string step;  // step ID
  base::nanoseconds takes{};
  Load clients = {};         // after the step; omits nodes that are down
  double moved = 0;          // clients that had to reconnect
  std::string drained = {};  // node drained by the step
  DrainMethod method = DrainMethod::lame_duck_mode;
};

struct Forecast {
  Load before;
  std::vector<ForecastRow> rows;  // one per step
  Load after;
  base::nanoseconds total{};
  double moved = 0;         // total number of moved connections
  double peak_clients = 0;  // max clients on one server during the run
  std::string peak_node;
  bool has_many_clients = false;  // see large_clusters.h
  plan::Replication replication;  // empty if no step adds replicas
};

// Estimates how long a server in lame duck mode takes to disconnect its clients. The server waits
// for the grace period, then spreads the disconnects over the rest of the lame duck duration, at
// most one second apart. A server with no clients stops immediately. The estimate accounts for the
// server's random jitter.
// Source: nats-server server/server.go lameDuckMode; measured on 2.9.10, 2.10.27, 2.15.1.
base::nanoseconds drain_time(const plan::Policy::Drain& drain, double clients);

// Returns how many clients per second lame duck mode disconnects from a server that has `clients`,
// but at least 20. natsctl does not exceed this rate in a large cluster.
double max_disconnect_rate(const plan::Policy::Drain& drain, double clients);

// Chooses how to drain a server from which natsctl can disconnect clients. `total_clients` counts
// those of all servers. In a large cluster, natsctl improves on lame duck mode only by slowing down
// when authentication overloads the other servers.
DrainMethod choose_drain_method(std::int64_t total_clients, bool has_costly_authentication);

// Estimates how long natsctl takes to drain a server in batches. Assumes that the other servers are
// not overloaded and that clients ignore the lame duck notification.
base::nanoseconds batched_drain_time(const plan::Policy::Drain& drain, double clients);

// Returns whether a server of this version can disconnect individual clients.
bool can_disconnect_clients(const std::string& version);

// Returns whether natsctl can drain a server by disconnecting clients in batches. This requires
// system account access, an adaptive drain policy and version 2.10 or later.
bool can_drain_in_batches(const plan::Policy::Drain& drain,
                          bool has_access,
                          const std::string& version);

// Estimates how long a drain with this method takes.
base::nanoseconds drain_time(const plan::Policy::Drain& drain, DrainMethod method, double clients);

// Returns the maximum number of clients per server that a rebalance-clients step allows: the step's
// `max_over_mean` times `mean`, rounded up.
double client_limit(const Step& step, double mean);

// Returns the number of clients that a rebalance-clients step aims to leave on an overloaded
// server, which is halfway between `mean` and client_limit(). Aiming below the limit allows for
// clients that reconnect to the same server. Aiming above the mean avoids needless disconnects,
// each of which may lose a message.
double rebalance_target(const Step& step, double mean);

// Returns the estimated time for the additional replicas to catch up.
base::nanoseconds copy_time(const plan::Replication& replication);

// Returns the number of probe clients on each server: a handover subscriber, a plain subscriber and
// a publisher. See probe/traffic_probe.h.
double clients_of_probe(const plan::Plan& plan);

// Estimates how long a server takes to close its streams and consumers, and to recover them.
base::nanoseconds time_to_reopen_store(const plan::NodeView& node);

// Returns the worst-case time for a server to close its consumers at shutdown. The server waits 10
// ms for each consumer with unflushed state. Nearly every consumer has such state on 2.15.1,
// whereas almost none do on 2.10.27.
// Source: nats-server server/filestore.go, waitOnFlusher.
base::nanoseconds shutdown_time(std::int64_t consumers);

// Describes the temporary scale-up: "2 streams and 1 consumer are scaled to R3 during the run: 20
// MiB to copy in about 1s, …".
std::string describe_replication(const plan::Replication& replication);

Forecast forecast(const plan::Plan& plan, const Steps& steps, const plan::ClusterView& view);

}  // namespace playbook
