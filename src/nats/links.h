// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

// A server's route, gateway and leaf node connections (/routez, /gatewayz, /leafz). Only the fields
// needed for monitoring are kept, because a server in a large mesh has hundreds of route
// connections. Parsing follows the rules in monitoring.h, which also defines the complete /routez.
// Source: nats-server server/monitor.go; observed on 2.9.10, 2.10.27 and 2.15.1.
namespace nats {

// All route connections to one remote server. Since 2.10, there are several per peer.
struct RoutePeer {
  std::string remote_id = {};
  std::optional<std::string> remote_name = {};  // 2.10+
  std::string ip = {};
  int connections = 0;
  int in_pool = 0;           // number of connections that serve more than one account
  std::uint64_t newest = 0;  // highest rid; connection IDs are assigned in ascending order
  std::uint64_t in_msgs = 0;
  std::uint64_t out_msgs = 0;  // including those that still wait in a buffer
};

struct RoutePeers {
  std::string server_id = {};
  std::vector<RoutePeer> peers = {};  // in the order of the response

  static base::Result<RoutePeers> from_json(const base::Json& json);
};

struct Gatewayz {
  std::string server_id = {};
  std::string name = {};  // local cluster name
  // Maps each remote cluster name to the ID of the server at the other end of the outbound gateway
  // connection. Each server connects to one arbitrary server per remote cluster.
  std::map<std::string, std::string> outbound = {};

  static base::Result<Gatewayz> from_json(const base::Json& json);
};

// A leaf node connection, as reported by either end. There is one per bound account.
struct LeafInfo {
  std::string name = {};              // remote server name (2.10+)
  std::optional<bool> is_spoke = {};  // true if this server dialed the connection (2.10+)
  std::string account = {};           // the local account
  std::uint64_t id = 0;               // connection ID; 0 in older versions
};

struct Leafz {
  std::string server_id = {};
  std::vector<LeafInfo> leafs = {};

  static base::Result<Leafz> from_json(const base::Json& json);
};

}  // namespace nats
