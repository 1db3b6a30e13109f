// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/result.h"
#include "base/units.h"
#include "nats/server_info.h"
#include "nats/url.h"
#include "plan/plan.h"

#include <optional>
#include <string>

namespace net {

// Returns whether the host actively refuses connections to the port. False if a process listens
// there or the state is unknown.
bool refuses_connections(const plan::Address& address, base::nanoseconds timeout);

// Reads the INFO message from a server's client port, without sending anything or authenticating. A
// server that requires the TLS handshake first sends no INFO.
base::Result<nats::ServerInfo> fetch_server_info(const plan::Address& address,
                                                 base::nanoseconds timeout);

// Tests route credentials by authenticating on a route port like a cluster member, then
// disconnecting before a route is established. `identity` holds the client certificate and private
// key in PEM format, or is empty for routes without TLS. Returns whether the server accepted the
// credentials, or nullopt if the result is inconclusive.
// Source: nats-server server/client.go, processConnect.
std::optional<bool> accepts_route_credentials(const base::Descriptor& socket,
                                              const nats::Url& credentials,
                                              const std::string& identity,
                                              base::nanoseconds timeout);

}  // namespace net
