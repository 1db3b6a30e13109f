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

// Reads the INFO that a server sends on its client port. Sends nothing and does not log in. A
// server that requires the TLS handshake first sends no INFO.
base::Result<nats::ServerInfo> fetch_server_info(const plan::Address& address,
                                                 base::nanoseconds timeout);

// Logs in at a route port as a server of the cluster does, and leaves before that becomes a route.
// `identity` is as for ask_over_tls(), and empty for routes without TLS. Returns whether the server has
// accepted the login; nothing if it has not said so. Source: nats-server server/client.go, processConnect.
std::optional<bool> accepts_route_login(const base::Descriptor& socket,
                                        const nats::Url& login,
                                        const std::string& identity,
                                        base::nanoseconds timeout);

}  // namespace net
