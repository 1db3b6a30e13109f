// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "plan/cluster_view.h"
#include "plan/plan.h"
#include "playbook/step.h"

#include <map>
#include <string>
#include <vector>

// Estimates the effect of steps on clients, and their duration. That depends on the clients, the
// streams and consumers, the size of the stores, and the platform. Pure.
namespace playbook {

// Number of clients by node. Fractional, because it is a mean: each client of a stopped server
// reconnects to any of the others with equal probability.
using Load = std::map<std::string, double>;

struct ForecastRow {
  std::string step;  // step ID
  base::nanoseconds takes{};
  Load clients = {};         // after the step; without nodes that are down
  double moved = 0;          // clients that had to reconnect
  std::string drained = {};  // node drained by the step
  bool in_batches = false;   // drained by natsctl, not by the server's lame duck mode
};

struct Forecast {
  Load before;
  std::vector<ForecastRow> rows;  // one per step
  Load after;
  base::nanoseconds total{};
  double moved = 0;         // total number of moved connections
  double peak_clients = 0;  // max clients on one server during the run
  std::string peak_node;
  plan::Replication replication;  // empty if no step adds replicas
};

// Returns how long a server in lame duck mode takes to close its clients: the grace period, then
// one client at a time, spread over the rest of the duration, but at least one per second. Without
// clients it stops immediately. Includes the mean of the server's jitter.
// Source: nats-server server/server.go lameDuckMode; measured on 2.9.10, 2.10.27, 2.15.1.
base::nanoseconds drain_time(const plan::Policy::Drain& drain, double clients);

// Returns how long natsctl takes to drain a server in batches if the other servers are not
// overloaded and its clients ignore the lame duck notification.
base::nanoseconds batched_drain_time(const plan::Policy::Drain& drain, double clients);

// Returns whether a server of this version can disconnect single clients.
bool can_disconnect_clients(const std::string& version);

// Returns whether natsctl can close single clients of a server with that version. Requires access
// to the system account, an adaptive drain policy and release 2.10 or later.
bool can_drain_in_batches(const plan::Policy::Drain& drain,
                          bool has_access,
                          const std::string& version);

// Returns the duration of the drain method that applies to that version.
base::nanoseconds drain_time(const plan::Policy::Drain& drain,
                             bool has_access,
                             const std::string& version,
                             double clients);

// Returns how many clients a rebalance-clients step tolerates on a server: its `max_over_mean` times the
// `mean`, rounded up.
double client_limit(const Step& step, double mean);

// Returns how many clients that step leaves on a server that has too many. That is half-way between the
// mean and the limit: every move may cost a client a message, but some clients come back.
double rebalance_target(const Step& step, double mean);

// Returns how long the servers take to fill the additional replicas.
base::nanoseconds copy_time(const plan::Replication& replication);

// Returns how long a server may need to close its consumers. It waits 10 ms for each one whose state
// it has to write. On 2.15.1 that is nearly every one, and on 2.10.27 hardly any.
// Source: nats-server server/filestore.go, waitOnFlusher.
base::nanoseconds shutdown_time(std::int64_t consumers);

// "2 streams and 1 consumer get three replicas during the run: 20 MiB to copy in about 1s, …"
std::string describe_replication(const plan::Replication& replication);

Forecast forecast(const plan::Plan& plan, const Steps& steps, const plan::ClusterView& view);

}  // namespace playbook
