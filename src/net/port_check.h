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

// Returns whether the server's INFO offers no TLS. False if there is no INFO.
bool offers_no_tls(const plan::Address& address);

// The cause and the remedy if such a server is asked for TLS.
inline constexpr const char* kTlsNotEnabled =
    "TLS is not enabled for clients; enable it on the server, or ask for none: no tls:// or "
    "https:// URL, no --tls... option, and no TLS setting in the context or the plan";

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
