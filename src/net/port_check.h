// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/units.h"
#include "nats/server_info.h"
#include "plan/plan.h"

namespace net {

// Returns whether the host actively refuses connections to the port. False if a process listens
// there or the state is unknown.
bool refuses_connections(const plan::Address& address, base::nanoseconds timeout);

// Reads the INFO that a server sends on its client port. Sends nothing and does not log in. A
// server that requires the TLS handshake first sends no INFO.
base::Result<nats::ServerInfo> fetch_server_info(const plan::Address& address,
                                                 base::nanoseconds timeout);

}  // namespace net
