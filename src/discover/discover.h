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

// Generates an initial plan for a running cluster, with comments that guide the operator in
// completing it. No I/O.
//
// Data reported by a server or its process is untrusted (invariant I30) and is only used for the fields
// listed in src/discover/README.md. The settings that control how natsctl accesses a host come
// only from the operator's options and from host configuration that only an administrator can
// change.
namespace discover {

namespace fs = std::filesystem;

// Error text, including the remedy, for servers that natsctl cannot monitor.
inline constexpr const char* kNoMonitoring =
    "no monitoring port found, and monitoring through a temporary node is not possible; start the "
    "server with `--http_port 8222` (`http: 8222` in the config), or pass system account "
    "credentials with --system-user or --system-creds";

// Follows kNoMonitoring if the server's process was not found, and with it its config.
inline constexpr const char* kMayHaveMonitoring =
    "; if it has a monitoring port, say where it runs with --ssh, --container or --compose";

// Everything that discovery learned about one server.
struct DiscoveredServer {
  // Monitoring address. Empty if the server is queried through the system account, or if
  // `is_reported_only` is set.
  plan::Address monitor;
  nats::Varz varz;
  std::optional<nats::RoutePeers> routez = {};
  // True if no monitoring endpoint was found, so the data comes from other servers or from this
  // server's client port and config.
  bool is_reported_only = false;

  platform::Installation installation = {};
  std::optional<config::ServerConfig> server_config = {};  // absent if it cannot be read
  bool monitor_tls = false;                                // `monitor` is an HTTPS port
  std::string monitor_path = {};
  std::string peer_address = {};  // IP address as seen by its peers; empty if unknown
  std::string tls_name = {};      // see server_address.h
};

// A server that the operator named, in a URL, as a host or in the routes of a config, but that is not
// among the discovered ones.
struct MissingServer {
  std::string name;       // the host, or HOST:PORT
  std::string cause;      // a clause, such as "connection refused"
  bool is_route = false;  // named only in a config, where it may be obsolete
  bool is_down = true;    // false if it may be running

  bool operator==(const MissingServer&) const = default;
};

// Returns whether the server looks like a temporary node, based on its tags or, if the tags are
// unknown, its name. Any server can fake its tags and name, so use this only to exclude a server
// from the member list.
bool is_temp_node(const DiscoveredServer& server);
bool is_temp_node(const nats::RoutePeer& peer);

// Returns the temporary node settings (name and executor) for the server described by
// `installation`. Returns nullopt if natsctl cannot verify that it started this server as a
// temporary node.
std::optional<plan::TempNode> temp_node_of(const platform::Installation& installation);

// The operator's settings for the plan that discover() generates.
struct DiscoveryOptions {
  fs::path file;        // path of the plan file
  std::string version;  // target version; defaults to the running version
  fs::path binary = {};
  std::string image = {};  // target image, for containers
  // Returns whether a local port is free for the temporary node. If unset, any port not used by a
  // cluster member is assumed to be free.
  std::function<bool(int port)> is_free = {};
  std::string leaving = {};     // server being removed; the temporary node must not depend on it
  bool needs_processes = true;  // a server whose process was not found is a gap
};

struct DiscoveredPlan {
  plan::Plan plan;
  std::map<std::string, std::string> comments;  // for write_plan()
  // Notes about anything that discovery skipped or could not read. The plan is still usable.
  std::vector<std::string> notes;
  // Error messages for missing information that makes the plan unusable. Each suggests a fix that
  // does not involve writing a plan file.
  std::vector<std::string> gaps = {};
  // The names of the cluster members that are down. Such a member is included in the plan only if
  // its systemd unit, container or Pod was found. Otherwise it is a JetStream peer.
  std::vector<std::string> down = {};
  std::vector<MissingServer> missing = {};
};

// Builds a plan from `servers`, merging duplicates and sorting the nodes by name.
DiscoveredPlan discover(const std::vector<DiscoveredServer>& servers,
                        const DiscoveryOptions& options);

}  // namespace discover
