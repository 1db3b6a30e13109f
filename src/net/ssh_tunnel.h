// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/dialer.h"
#include "plan/plan.h"

namespace net {

// Returns the dialer settings for tunneling connections through spec.host with the user's ssh
// client. Host names are resolved on that host. All tunnels through the same host share one ssh
// connection, which honors the user's jump hosts. sshd must have AllowTcpForwarding enabled (the
// default). No I/O. Thread-safe.
// Source: ssh(1), -D; RFC 1928 (SOCKS 5).
Route ssh_route(const plan::ExecutorSpec& spec);

}  // namespace net
