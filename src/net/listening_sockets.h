// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "net/listeners.h"

#include <vector>

namespace net {

// Returns the listening TCP sockets of this host from the kernel. Faster than /proc/net/tcp, which
// lists every connection of a busy server. Fails if the kernel does not support it.
// Source: sock_diag(7).
base::Result<std::vector<Listener>> listening_sockets();

}  // namespace net
