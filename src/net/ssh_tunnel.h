// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/dialer.h"
#include "plan/plan.h"

namespace net {

// Returns a route that tunnels through the user's ssh client to spec.host, where host names are
// resolved. All routes through the same ssh host share one connection, which honors the user's jump
// hosts. sshd must have AllowTcpForwarding enabled (the default). No I/O. Thread-safe.
// Source: ssh(1), -D; RFC 1928 (SOCKS 5).
Route ssh_route(const plan::ExecutorSpec& spec);

}  // namespace net
