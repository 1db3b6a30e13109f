// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace support {

// Returns an unused loopback port that no other call returns, in any test process of this user,
// until this process exits. Below 32768, because the kernel assigns higher ports to outgoing
// connections, which could then occupy the port of a restarting server.
int free_port();

}  // namespace support
