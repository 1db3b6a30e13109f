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

// Makes every connection to a server, also those of libnats and cpp-httplib.
//
// The platforms add a route for each host name of their servers (platform::add_routes()). An
// address without a route is dialed directly. With a tunnel, the dialer first tries the way that has
// worked before, at first the direct one, and then the other. Firewalls refuse connections, too. So
// a direct refusal counts only at a port that has accepted a direct connection before, or if this
// user may not use the tunnel.
//
// The routes belong to the process. Thread-safe.
namespace net {

struct Route {
  std::string id = {};                  // routes with the same ID are the same
  std::shared_ptr<Tunnel> tunnel = {};  // null: none
  // For a name that the DNS does not know, such as that of a container: returns its current IP
  // address. ErrorCode::refused if it certainly has none. Called at most once per second. After
  // other errors, the last result applies.
  std::function<base::Result<std::string>()> resolve = {};
};

// Returns the address under which the dialer knows an address of a node. Loopback addresses and
// container names have a meaning only on their host. For a remote host they get its name as their
// zone, as in "127.0.0.1%h1", and are never dialed directly. Pure.
plan::Address qualified(const plan::Address& address, const plan::ExecutorSpec& executor);
plan::Address client_address(const plan::Node& node);
std::string without_zone(const std::string& host);

// Replaces a different route of this host, which is that of a qualified address. Does no I/O.
void add_route(const std::string& host, Route route);

// Returns a connected, non-blocking socket. `timeout` limits a direct attempt. A tunnel takes a few
// seconds more, and up to 15 s when it is first opened.
//
// Returns ErrorCode::refused only if certainly nothing listens at the address. All other errors say
// nothing about the server. They do not repeat the address.
base::Result<base::Descriptor> dial(const plan::Address& address, base::nanoseconds timeout);

// Like dial(), but only through the tunnel, whose far end ssh or Kubernetes has authenticated.
// Returns ErrorCode::not_found if the address has none.
base::Result<base::Descriptor> dial_through_tunnel(const plan::Address& address);

// Returns the address as its own host knows it: without a zone, and with the current IP address for
// a container name, if that is known.
plan::Address resolved(const plan::Address& address);

// What the latest connections have shown about the tunnels to some addresses.
struct TunnelStatus {
  // How long natsctl waits for a broken tunnel to be opened again.
  static constexpr base::nanoseconds kPatience = std::chrono::seconds(20);

  bool is_used = false;   // a port was reachable only through a tunnel
  int interruptions = 0;  // increases whenever such a tunnel fails or ends
  // Why a tunnel that is needed does not work now, with the remedy. Empty: all work.
  std::string failure = {};
  base::nanoseconds broken_for{};

  bool is_lost() const { return is_used && broken_for >= kPatience; }
};

// Do no I/O.
TunnelStatus tunnel_status(const std::vector<plan::Address>& addresses);
TunnelStatus tunnel_status(const std::vector<plan::Node>& nodes);

}  // namespace net
