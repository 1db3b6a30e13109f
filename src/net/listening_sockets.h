// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "net/listeners.h"

#include <vector>

namespace net {

// Queries the kernel's sock_diag interface for this host's listening TCP sockets. This is faster
// than reading /proc/net/tcp, which also lists every established connection. Fails if the kernel
// does not support sock_diag.
// Source: sock_diag(7).
base::Result<std::vector<Listener>> listening_sockets();

}  // namespace net
