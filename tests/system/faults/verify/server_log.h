// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

// What a server did, according to its own log. Understands the logs of nats-server and nats-broker
// with timestamps in local time, the default of both.
namespace verify {

// A connection to another server of the cluster.
struct RouteConnection {
  int port = 0;  // remote port: that of the other server's listener if this server connected
  base::WallTime opened;
  std::optional<base::WallTime> closed;

  bool operator==(const RouteConnection&) const = default;
};

// A log line that matters to an invariant.
struct LogLine {
  base::WallTime time;
  std::string text;  // without process ID, time and level

  bool operator==(const LogLine&) const = default;
};

// One process of a server. Times are those of its log lines.
struct ServerProcess {
  std::string node;
  int pid = 0;
  std::string version;
  base::WallTime started;
  std::optional<base::WallTime> ready;    // accepts clients
  std::optional<base::WallTime> stopped;  // start of the lame duck mode or of the shutdown
  std::optional<base::WallTime> exited;   // regular exit; absent if killed or still running
  bool jetstream = false;
  std::vector<RouteConnection> routes;
  std::vector<LogLine> lost_quorum;   // of a stream, a consumer or the meta group
  std::vector<LogLine> meta_leaders;  // text: name of the new leader
};

// Returns the processes in the log of one node, in order. Skips lines that are not understood.
std::vector<ServerProcess> read_server_log(const std::string& node, std::string_view text);

}  // namespace verify
