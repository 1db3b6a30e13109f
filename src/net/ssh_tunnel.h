// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/dialer.h"
#include "plan/plan.h"

namespace net {

// Returns the route to a host name or address through the user's ssh to spec.host, which resolves
// the name. All routes to one ssh host share one connection, with the user's jump hosts. The host's
// sshd needs AllowTcpForwarding, which is its default. Does no I/O. Thread-safe.
// Source: ssh(1), -D; RFC 1928 (SOCKS 5).
Route ssh_route(const plan::ExecutorSpec& spec);

}  // namespace net
