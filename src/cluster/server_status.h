// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/diagnosis.h"
#include "cluster/sample.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace cluster {

// The Raft groups that a server leads.
struct Leadership {
  bool of_meta_group = false;
  std::int64_t groups = 0;  // stream and consumer groups
  std::int64_t lag = 0;     // log entries by which the followers in these groups are behind

  bool operator==(const Leadership&) const = default;
};

// The subset of a server's monitoring data that is shown to the operator during a run.
struct ServerStatus {
  std::optional<Health> health = {};  // unset before the first sample
  std::string version = {};           // empty if the server is not responding
  std::int64_t clients = 0;
  std::int64_t routes = 0;  // number of route peers
  std::int64_t in_msgs = 0;
  std::int64_t out_msgs = 0;
  std::string error = {};                     // why the server is not responding
  base::milliseconds uptime{};                // server uptime when the message counters were read
  std::optional<Leadership> leadership = {};  // unset without JetStream

  std::string state() const { return health ? name_of(*health) : "unknown"; }

  bool operator==(const ServerStatus&) const = default;
};

using ServerStatuses = std::map<std::string, ServerStatus>;  // by node

ServerStatuses server_statuses(const Snapshot& snapshot);

}  // namespace cluster
