// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <string>
#include <vector>

// Files through which other programs find a running server.
namespace broker {

// Writes the decimal pid without a line end, with mode 0600. The file is not removed on exit, as in
// nats-server.
base::Result<void> write_pid_file(const std::string& file);

// URLs of each listener: "nats://127.0.0.1:4222".
struct ListenUrls {
  std::vector<std::string> nats = {};
  std::vector<std::string> monitoring = {};
  std::vector<std::string> cluster = {};
  std::vector<std::string> websocket = {};
};

// "<directory>/nats-broker_<pid>.ports"; the first part is the name of the running program.
std::string ports_file_path(const std::string& dir);

base::Result<void> write_ports_file(const std::string& file, const ListenUrls& urls);

// The addresses at which a listener on `host` can be reached: `host` itself, or for 0.0.0.0 and ::
// all addresses of the host except loopback (loopback if there is no other).
std::vector<std::string> reachable_hosts(const std::string& host);

}  // namespace broker
