// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/server_config.h"
#include "nats/links.h"
#include "nats/monitoring.h"
#include "plan/plan.h"
#include "platform/discovery.h"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

// Generates an initial plan for a running cluster, with comments for the operator to complete. Pure.
//
// What a server or its process says is data (I30). It fills only the fields that docs/security.md lists.
// The executors come from the operator's options and from the hosts' administrators.
namespace discover {

namespace fs = std::filesystem;

// The cause and the remedy for servers that natsctl cannot watch.
inline constexpr const char* kNoMonitoring =
    "no monitoring port found, and no temporary node can watch it; start it with `--http_port "
    "8222` (`http: 8222` in a config), or "
    "log in to the system account with --system-user or --system-creds";

// What discovery found out about one server.
struct DiscoveredServer {
  // Monitoring address; empty: queried through the system account, or `is_reported_only`.
  plan::Address monitor;
  nats::Varz varz;
  std::optional<nats::RoutePeers> routez = {};
  // Its monitoring was not found. It is known from other servers, or from its client port and config.
  bool is_reported_only = false;

  platform::Installation installation = {};
  std::optional<config::ServerConfig> server_config = {};  // absent if it cannot be read
  bool monitor_tls = false;                                // as in plan::Node
  std::string monitor_path = {};
  std::string peer_address = {};  // its IP address as other members see it; empty: unknown
};

// Returns the address at which natsctl reaches the server's client port.
plan::Address client_address(const DiscoveredServer& server);

// Returns the address of a port. A server that listens on all interfaces is reached at the host
// where it was queried; one in a container at the published port or at the container's own address.
plan::Address reachable(const std::string& host, int port, const DiscoveredServer& server);

// Recognize the temporary node of any run by its tag, or by its default name if no more is known. Any
// server can claim these, so they only keep it out of the members.
bool is_temp_node(const DiscoveredServer& server);
bool is_temp_node(const nats::RoutePeer& peer);

// Returns the name and the executor of a temporary node that natsctl can prove to be its own.
std::optional<plan::TempNode> temp_node_of(const platform::Installation& installation);

// Options given by the operator.
struct DiscoveryOptions {
  fs::path file;        // path of the plan
  std::string version;  // target release; empty: the running release
  fs::path binary = {};
  std::string image = {};  // image of that release, for containers
  // Returns whether a port of this host is free for the temporary node. Empty: every port that no
  // member uses counts as free.
  std::function<bool(int port)> is_free = {};
  std::string leaving = {};  // a member that the temporary node must not depend on
};

struct DiscoveredPlan {
  plan::Plan plan;
  std::map<std::string, std::string> comments;  // for write_plan()
  // What was skipped, or could not be read. The plan works nevertheless.
  std::vector<std::string> notes;
  // Why the plan does not work as it is, each with a remedy that needs no plan.
  std::vector<std::string> gaps = {};
  // The members that are down. The plan has those whose unit, container or Pod is known.
  std::vector<std::string> down = {};
};

// Duplicate servers are merged. Nodes are sorted by name.
DiscoveredPlan discover(const std::vector<DiscoveredServer>& servers,
                        const DiscoveryOptions& options);

}  // namespace discover
