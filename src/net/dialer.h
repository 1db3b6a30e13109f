// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/result.h"
#include "base/units.h"
#include "net/tunnel.h"
#include "plan/plan.h"

#include <functional>
#include <memory>
#include <string>
#include <vector>

// Opens all connections to servers, including those used by libnats and cpp-httplib.
//
// A Route, which is unrelated to NATS cluster routes, describes how to reach a host. Each platform
// registers one for each of its servers' hosts (platform::add_routes()); other hosts are dialed
// directly. If the Route has a tunnel, the dialer tries the path that last worked (initially the
// direct one) and falls back to the other. Firewalls can also refuse connections, so a refused
// direct connection counts as a closed port only if the port has accepted a direct connection
// before, or if the user is not permitted to use the tunnel.
//
// Routes are process-wide. Thread-safe.
namespace net {

struct Route {
  std::string id = {};                  // Route objects with the same ID are considered equal
  std::shared_ptr<Tunnel> tunnel = {};  // null if the host is only dialed directly
  // Returns the current IP address for a name that is not in DNS, such as a container name. Returns
  // ErrorCode::refused if there is definitely no address; on any other error, the previous result
  // is reused. Called at most once per second.
  std::function<base::Result<std::string>()> resolve = {};
};

// Returns a node's address in the form that dial() expects. Loopback addresses and container names
// are only meaningful on the node's own host. If that host is remote, its name is appended like an
// IPv6 zone, as in "127.0.0.1%h1", and the address is dialed only through a tunnel. No I/O.
plan::Address with_host_zone(const plan::Address& address, const plan::ExecutorSpec& executor);
plan::Address client_address(const plan::Node& node);
std::string without_zone(const std::string& host);

// Tells the dialer how to reach `host`, the host part of an address returned by with_host_zone().
// Replaces the Route already registered for that host if the two differ. No I/O.
void add_route(const std::string& host, Route route);

// Connects to `address`, directly or through a tunnel, and returns a non-blocking socket. `timeout`
// applies only to the direct attempt. A tunnel can take a few seconds longer, and up to 15 s when
// it is first opened.
//
// Returns ErrorCode::refused only if the port is definitely closed. Other errors imply nothing
// about the server's state. Error messages do not include the address.
base::Result<base::Descriptor> dial(const plan::Address& address, base::nanoseconds timeout);

// Connects to `address` through its tunnel, never directly, so that the remote end is authenticated
// by ssh or Kubernetes. Returns ErrorCode::not_found if the address has no tunnel.
base::Result<base::Descriptor> dial_through_tunnel(const plan::Address& address);

// Returns the address as seen from the server's own host: the "%host" suffix added by with_host_zone()
// is removed, and a container name is replaced with the container's current IP address, if known.
plan::Address resolved(const plan::Address& address);

// The health of the tunnels to a set of addresses, based on recent connection attempts.
struct TunnelStatus {
  // How long natsctl waits for a broken tunnel to reconnect.
  static constexpr base::nanoseconds kTimeout = std::chrono::seconds(20);

  bool is_used = false;   // a port was reachable only through a tunnel
  int interruptions = 0;  // incremented whenever a required tunnel fails or closes
  // Why a required tunnel is currently down, and how to fix it. Empty if all tunnels are working.
  std::string failure = {};
  base::nanoseconds broken_for{};

  bool is_lost() const { return is_used && broken_for >= kTimeout; }
};

// Returns the last known status of the tunnels to these addresses or nodes. No I/O.
TunnelStatus tunnel_status(const std::vector<plan::Address>& addresses);
TunnelStatus tunnel_status(const std::vector<plan::Node>& nodes);

}  // namespace net
