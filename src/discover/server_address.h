// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/server_config.h"
#include "discover/discover.h"
#include "plan/plan.h"

#include <optional>
#include <string>
#include <vector>

// Decides how natsctl reaches each discovered server: at which address, and against which name it
// verifies the certificate. The plan records both, so later commands do not decide again.
//
// The address is where the server listens, because an advertised address may be a load balancer's,
// or may resolve only inside a container network. A server on all interfaces has the host at which
// natsctl reached it, and a container has its published port.
//
// The name is chosen like a client's. A server that the operator named in a URL must present that
// name. For any other server, a name of the cluster will do: one from the operator's other URLs, or
// from the configs. A certificate can select among these names, but never add one.
namespace discover {

// A URL from the command line, a short plan or a nats CLI context.
struct GivenUrl {
  plan::Address address;
  bool is_verified = true;  // a client would verify a certificate against its host; not for http://
};

// What the operator has provided for connecting to the servers.
struct Access {
  plan::Auth auth = {};  // TLS settings and, optionally, system account credentials
  std::vector<GivenUrl> urls = {};
};

// Returns the address at which natsctl reaches a port that the server binds on `host`. No I/O.
plan::Address reachable_address(const std::string& host, int port, const DiscoveredServer& server);
plan::Address client_address(const DiscoveredServer& server);

// Returns the address that the server's peers, and a temporary node, use for its route port. No I/O.
plan::Address route_address(const DiscoveredServer& server);

// Returns a host that is local to the server and reachable by its peers. The ssh hostname may belong
// to a NAT gateway, or may not resolve on that host. No I/O.
std::string peer_reachable_host(const std::string& host, const DiscoveredServer& server);

// Returns whether `address` is one of the server's ports. Resolves names.
bool leads_to(const plan::Address& address, const DiscoveredServer& server);

// Returns the value for Node::tls_name, or an empty string for the default (net/server_name.h). Reads
// the certificate from the node's client port or, without one, from its HTTPS monitoring port, unless
// there is no name to choose. Sends no credentials. Thread-safe.
std::string choose_tls_name(const plan::Node& node,
                            const std::optional<config::ServerConfig>& config,
                            const Access& access);

// Corrects what the servers report about their own addresses, and sets their `tls_name`. Call this
// once their installations and configs are known.
void settle_addresses(std::vector<DiscoveredServer>& servers, const Access& access);

}  // namespace discover
