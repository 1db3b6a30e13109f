// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/drain_policy.h"

#include <map>
#include <string>

// Estimates how long each step takes, based on the number of clients, streams and consumers, the
// store sizes and the platform. The estimate is coarse, and is refined during the run. No I/O.
namespace playbook {

struct Forecast {
  std::map<std::string, base::nanoseconds> durations;  // by step ID
  base::nanoseconds total{};
  std::map<std::string, DrainMethod> drains;  // by node; omits nodes without clients
  bool has_many_clients = false;
  plan::Replication replication;  // empty if no step adds replicas
};

// Returns the estimated time for the additional replicas to catch up.
base::nanoseconds copy_time(const plan::Replication& replication);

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
