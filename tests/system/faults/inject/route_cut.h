// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

namespace faults {

// Closes all TCP connections of a process whose local or remote port is `port`. Both processes see
// a connection that the other one has closed. Returns the number of closed connections.
//
// ErrorCode::refused if the kernel does not permit access to the process's sockets (ptrace(2),
// "Ptrace access mode checking").
base::Result<int> close_connections(int pid, int port);

}  // namespace faults
