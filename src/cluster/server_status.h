// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace cluster {

// The Raft groups that a server leads.
struct Leadership {
  bool of_meta_group = false;
  std::int64_t groups = 0;  // of streams and consumers
  std::int64_t lag = 0;     // the log entries that the other replicas of these groups lack

  bool operator==(const Leadership&) const = default;
};

// The few values of a sample that an operator watches during a run.
struct ServerStatus {
  std::string state = "unknown";  // see state_of()
  std::string version = {};       // empty: the server does not respond
  std::int64_t clients = 0;
  std::int64_t routes = 0;  // the number of servers to which it has a route
  std::int64_t in_msgs = 0;
  std::int64_t out_msgs = 0;
  std::string error = {};                     // why it does not respond
  base::milliseconds uptime{};                // by the server's clock, when it counted the messages
  std::optional<Leadership> leadership = {};  // nothing without JetStream

  bool operator==(const ServerStatus&) const = default;
};

using ServerStatuses = std::map<std::string, ServerStatus>;  // by node

ServerStatuses server_statuses(const Snapshot& snapshot);

// Returns "healthy", "not ready" (starting, or in lame duck mode), "unhealthy", "down" (its port is closed), "unreachable" or
// "unknown".
std::string state_of(const Sample* sample);

}  // namespace cluster
